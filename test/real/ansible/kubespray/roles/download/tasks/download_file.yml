- name: Download the file
  command: "cp {{ download.url }} {{ download.dest }}"
