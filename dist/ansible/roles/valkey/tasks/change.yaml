- name: Bring the packages
  ansible.builtin.include_tasks: packages.yaml
  vars: {valkey_package_names: [valkey-tools, valkey-server, valkey-sentinel]}
  when: valkey_found.outdated or valkey_found.new

- name: See whether they can be installed, before anything stops
  ansible.builtin.command: "{{ valkey_node }} try-install"
  changed_when: false
  when: valkey_found.outdated and not valkey_found.new

- name: Install the tools, which bring the user valkey
  ansible.builtin.command: "{{ valkey_node }} install valkey-tools"
  when: valkey_found.new

- name: Install the certificates
  ansible.builtin.command: "{{ valkey_node }} certificates"
  register: valkey_step
  changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed
  when: valkey_tls | bool

- name: Have the running services load new certificates, accept host names, and lower their quorum
  ansible.builtin.command: "{{ valkey_node }} prepare"
  register: valkey_step
  changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed

- name: Check the old server from every machine, before any follows it
  ansible.builtin.command: "{{ valkey_node }} check-old-server"
  register: valkey_old_server
  changed_when: false
  when: valkey_moves | bool and valkey_founds | bool and inventory_hostname not in valkey_tie_breakers

- name: Warn of what may hinder the move
  ansible.builtin.debug:
    msg: "{{ (valkey_old_server.stdout | from_json).warnings }}"
  when: valkey_old_server is not skipped and (valkey_old_server.stdout | from_json).warnings | length > 0

- name: End the move
  ansible.builtin.command: "{{ valkey_node }} end-move"
  when: valkey_found.ends_move

# Before strict mode ends, or older packages take its unit away.
- name: Remove the archiver
  ansible.builtin.command: "{{ valkey_node }} archiver"
  register: valkey_step
  changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed
  when: not valkey_archive and valkey_found.archive

- name: Stop the whole fleet
  ansible.builtin.include_tasks: stop.yaml
  when: valkey_stop_all | bool and not valkey_found.new

- name: Start the members that are stopped, or the first machine of a new fleet
  ansible.builtin.include_tasks: start.yaml
  when: valkey_founds | bool or not valkey_found.new and (valkey_found.stopped or valkey_stop_all | bool)

- name: Join the new machines as replicas
  ansible.builtin.include_tasks: start.yaml
  when: valkey_found.new and not valkey_founds | bool

- name: Hide the servers from the old sentinels' clients until the cut-over
  ansible.builtin.import_tasks: announce.yaml

- name: Add changed passwords, and switch to them
  ansible.builtin.include_tasks: step.yaml
  vars: {valkey_step_name: passwords}
  loop: "{{ valkey_surveys | selectattr('passwords') | map(attribute='host') | list }}"
  loop_control: {loop_var: valkey_turn}

- name: Switch strict mode on or off
  ansible.builtin.include_tasks: step.yaml
  vars: {valkey_step_name: mode}
  loop: "{{ valkey_surveys | selectattr('settings', 'contains', 'min-sync-replicas') | map(attribute='host') | list }}"
  loop_control: {loop_var: valkey_turn}

- name: Change settings on the running replicas
  ansible.builtin.command: "{{ valkey_node }} configure replica"
  register: valkey_step
  changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed
  when: valkey_found.settings | length > 0

- name: Change settings on the running primary, and see what needs a restart
  ansible.builtin.command: "{{ valkey_node }} configure any"
  register: valkey_configured
  changed_when: valkey_configured.rc == 0 and (valkey_configured.stdout | from_json).changed

- name: Note what needs a restart
  ansible.builtin.set_fact:
    valkey_due: "{{ valkey_configured.stdout | from_json }}"

- name: Let a server go on alone, or end that
  ansible.builtin.include_tasks: step.yaml
  vars: {valkey_step_name: alone}
  loop: "{{ valkey_surveys | selectattr('settings', 'contains', 'sync-serve-alone') | map(attribute='host') | list }}"
  loop_control: {loop_var: valkey_turn}

- name: Remove the server of a machine that becomes a tie-breaker
  ansible.builtin.include_tasks: step.yaml
  vars: {valkey_step_name: remove-server}
  loop: "{{ valkey_surveys | selectattr('loses_server') | map(attribute='host') | list }}"
  loop_control: {loop_var: valkey_turn}

# Every host runs every turn, and all but one skip it: that keeps the turns in order.
- name: Restart one machine at a time, first those that lack the old server's data, and the primary's last
  ansible.builtin.include_tasks: turn.yaml
  loop: >-
    {{ ansible_play_batch | map('extract', hostvars, 'valkey_due') | selectattr('restart')
       | sort(attribute='serves,primary,has_server') | map(attribute='host') | list }}
  loop_control: {loop_var: valkey_turn}

- name: Hide the servers, if that had to wait for newer sentinels
  ansible.builtin.import_tasks: announce.yaml

- name: Wait for a healthy fleet, and forget dead machines that left the inventory
  ansible.builtin.include_tasks: step.yaml
  vars: {valkey_step_name: settle}
  loop: "{{ ansible_play_batch }}"
  loop_control: {loop_var: valkey_turn}

- name: Start, change or remove the front port
  ansible.builtin.include_tasks: step.yaml
  vars: {valkey_step_name: front}
  loop: "{{ ansible_play_batch }}"
  loop_control: {loop_var: valkey_turn}

# After the front ports, which need --cluster before a slot moves.
- name: Give the shards equal shares of the slots
  ansible.builtin.command: "{{ valkey_node }} balance"
  register: valkey_step
  changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed
  when: valkey_cluster | bool and not valkey_balance_waits | bool

- name: Schedule backups, or end them
  ansible.builtin.command: "{{ valkey_node }} backups"
  register: valkey_step
  changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed

- name: Start or change the archivers
  ansible.builtin.include_tasks: step.yaml
  vars: {valkey_step_name: archiver}
  loop: "{{ ansible_play_batch if valkey_archive else [] }}"
  loop_control: {loop_var: valkey_turn}

- name: Have the fleet forget a former archive, and wait for an upload to the present one
  ansible.builtin.command: "{{ valkey_node }} archive"
  register: valkey_step
  changed_when: valkey_step.rc == 0 and (valkey_step.stdout | from_json).changed
  when: valkey_archive | default('', true) != '' or valkey_found.archive
