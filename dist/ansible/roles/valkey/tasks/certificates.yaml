- name: Make the folder for certificates
  ansible.builtin.file: {path: /etc/valkey/tls, state: directory, owner: root, group: valkey, mode: "0750"}

- name: Copy the certificates
  ansible.builtin.copy:
    src: "{{ item.value }}"
    dest: /etc/valkey/tls/{{ item.key }}
    owner: root
    group: valkey
    mode: "0640"
  loop: "{{ {'ca.crt': valkey_tls_ca, 'node.crt': valkey_tls_cert, 'node.key': valkey_tls_key} | dict2items }}"
  diff: false
