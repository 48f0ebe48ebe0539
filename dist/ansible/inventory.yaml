# Three or more machines, each with a data server and a sentinel. The first is the primary when the fleet is new.
# With valkey_tie_breaker: true, one host of three gets only a sentinel.
# roles/valkey/defaults/main.yaml lists all variables.
valkey:
  hosts:
    vm1: {ansible_host: 10.0.0.1}
    vm2: {ansible_host: 10.0.0.2}
    vm3: {ansible_host: 10.0.0.3}
  vars:
    ansible_user: root # or a user with sudo
    valkey_packages: "{{ playbook_dir }}/../../bin/packages"
    valkey_password: "{{ lookup('ansible.builtin.env', 'VALKEYCLI_AUTH') }}" # or from a vault
    valkey_exactly_once: true # for clients of port 6400, a single fault is only a pause
    valkey_replicate_acl: true # users that are added on the primary survive a failover
