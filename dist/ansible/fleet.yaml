# ansible-playbook -i inventory.yaml fleet.yaml
- name: A fleet of Valkey servers and sentinels
  hosts: valkey
  become: "{{ ansible_user | default('') != 'root' }}"
  gather_facts: false
  vars:
    ansible_pipelining: true
    valkey_balances_last: true
  roles: [valkey]

# It comes second, so that no application's machine can hold a repair of the fleet back.
- name: Front ports on the applications' machines
  hosts: "{{ 'valkey_applications' if 'valkey_applications' in groups else '!all' }}"
  become: "{{ ansible_user | default('') != 'root' }}"
  gather_facts: false
  vars:
    ansible_pipelining: true
  tasks:
    - ansible.builtin.import_role: {name: valkey, tasks_from: applications, defaults_from: applications}

- name: Slots for new shards, once the front ports can serve them
  hosts: valkey[0]
  become: "{{ ansible_user | default('') != 'root' }}"
  gather_facts: false
  vars:
    ansible_pipelining: true
    valkey_balances_last: true
  tasks:
    - ansible.builtin.import_role: {name: valkey, tasks_from: balance}
