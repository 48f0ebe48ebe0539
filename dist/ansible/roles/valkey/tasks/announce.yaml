- name: Set replica-announced for the state of the move
  ansible.builtin.command: "{{ valkey_node }} announce"
  register: valkey_step
  changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed
  when: valkey_moves | bool or valkey_found.hidden
