- name: Stop all sentinels
  ansible.builtin.systemd: {name: valkey-sentinel, state: stopped}

- name: Stop all servers
  ansible.builtin.systemd: {name: valkey-server, state: stopped}
