# ansible-playbook -i inventory.yaml fleet.yaml
- name: A fleet of Valkey servers and sentinels
  hosts: valkey
  become: "{{ ansible_user | default('') != 'root' }}"
  gather_facts: false
  vars:
    ansible_pipelining: true
  roles: [valkey]
