# The last play of fleet.yaml. Slots move only now, when the applications' front ports are ready for several shards.
- name: Move slots to new shards
  when: valkey_balance_waits | bool and valkey_found.unbalanced | default(false) and not ansible_check_mode
  block:
    - name: See whether an application's machine has refused the variables
      ansible.builtin.assert:
        that: refusing | length == 0
        fail_msg: No slot has moved, because of the front ports of {{ refusing | join(', ') }}. Correct those, and run again.
        quiet: true
      vars:
        refusing: >-
          {{ valkey_front_applications | map('extract', hostvars) | selectattr('valkey_front_survey', 'defined')
             | selectattr('valkey_front_survey', 'failed') | map(attribute='inventory_hostname') | list }}

    - name: Look at the machine again
      ansible.builtin.include_tasks: survey.yaml

    - name: Give the shards equal shares of the slots
      ansible.builtin.command: "{{ valkey_node }} balance"
      register: valkey_step
      changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed

    - name: Remove the role's working files
      ansible.builtin.file: {path: "{{ valkey_stage }}", state: absent}
      changed_when: false
