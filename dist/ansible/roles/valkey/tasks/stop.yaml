- name: Stop all sentinels
  ansible.builtin.systemd: {name: valkey-sentinel, state: stopped}
  when: "'valkey-sentinel' in valkey_services"

- name: Stop all servers
  ansible.builtin.systemd: {name: valkey-server, state: stopped}
  when: "'valkey-server' in valkey_services"
