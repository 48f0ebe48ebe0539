- name: Take a turn
  when: inventory_hostname == valkey_turn
  block:
    - name: Wait for a healthy fleet, and hand over if the primary must stop - {{ valkey_turn }}
      ansible.builtin.command: "{{ valkey_node }} hand-over {{ valkey_due.restart | join(' ') }}"
      register: valkey_step
      changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed

    - name: Stop the services - {{ valkey_turn }}
      ansible.builtin.systemd: {name: "valkey-{{ item }}", state: stopped}
      loop: "{{ valkey_due.restart }}"

    - name: Start them again
      ansible.builtin.import_tasks: start.yaml
