galaxy_info:
  role_name: valkey
  description: A fleet of data servers and sentinels that is changed and upgraded one machine at a time
  license: BSD-3-Clause
  min_ansible_version: "2.14"
  platforms:
    - {name: Debian, versions: [all]}
    - {name: Ubuntu, versions: [all]}
