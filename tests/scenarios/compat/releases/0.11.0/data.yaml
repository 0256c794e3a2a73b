at: 1799491664
members:
- pve1
- pve2
- nuc1
guests: {}
maintenance: []
access:
  valid: provd_--J6ASzlw_8zFyujGguvxZiFB8CtSE_Z3PCYVUOk1-c
  revoked: provd_oVOtTusGLFGJQrKlHkHG-yTKFx4lXfKAN_ifTabNt7g
  link: ropXD6mgTfSEX1F_VOI_XzpKY4OsEMQ4Ul5-orwngFs
  cookie: provd_session=VpAjlI2ZiSiXiXFpBnGcsBqI9_lSZutvxlttuXvtPNk
lists:
  hosts:
    hosts:
    - id: 1
      hostname: nuc1
      mac: 02:00:00:00:01:01
      server_type: nuc
      options: {}
      state: ready
      state_since: '2027-01-09T10:47:34.578Z'
      registered_at: '2027-01-09T10:47:27.682Z'
      ip: 127.77.1.1
      hardware_id: 9f1c2b00-5d3a-4c86-9be1-020000000101
      memory_mib: 32256
      inventory_pending: false
      retry_until: null
      protected: it has the photos
      armed_until: null
      operation_id: null
      expected: null
      expected_by: null
      attention: null
      health:
        node: nuc1
        host_id: 1
        status: unknown
        message: nuc1 is online, but provd has not read its pools.
        since: null
        silent_since: null
        needs_attention: false
        online: true
        contact: online
        degraded: []
        pools_checked_at: null
        pending_updates: null
        updates_obstacle: null
        support_ended: null
        needs_restart: false
        pinned_kernel: null
        settings_saved_at: null
      usual: null
      builds:
      - id: 1
        kind: rebuild
        noun: installation
        outcome: done
        started_at: '2027-01-09T10:47:28.335Z'
        finished_at: '2027-01-09T10:47:34.578Z'
    - id: 2
      hostname: nuc2
      mac: 02:00:00:00:01:02
      server_type: nuc
      options: {}
      state: failed
      state_since: '2027-01-09T10:47:36.837Z'
      registered_at: '2027-01-09T10:47:35.495Z'
      ip: null
      hardware_id: null
      memory_mib: null
      inventory_pending: false
      retry_until: null
      protected: null
      armed_until: null
      operation_id: null
      expected: null
      expected_by: null
      attention: failed
      health: null
      usual: null
      builds:
      - id: 2
        kind: rebuild
        noun: installation
        outcome: cancelled
        started_at: '2027-01-09T10:47:36.763Z'
        finished_at: '2027-01-09T10:47:36.837Z'
    - id: 3
      hostname: nuc3
      mac: 02:00:00:00:01:03
      server_type: nuc
      options:
        address:
          cidr: 192.0.2.13/24
          gateway: 192.0.2.1
          dns: 192.0.2.53
        filesystem: zfs
        raid: raid1
        disks:
        - /dev/sda
        - /dev/sdb
        timezone: Europe/Vienna
        keyboard: de
        country: at
        mailto: root@example.org
        domain: example.org
        discovery: boot-server
        local_boot: sanboot
        loader: ipxe.efi
        links:
        - 198.51.100.13
        nodeid: 1
        profile:
          packages:
          - htop
      state: registered
      state_since: '2027-01-09T10:47:37.295Z'
      registered_at: '2027-01-09T10:47:37.295Z'
      ip: null
      hardware_id: null
      memory_mib: null
      inventory_pending: false
      retry_until: null
      protected: null
      armed_until: null
      operation_id: null
      expected: null
      expected_by: null
      attention: null
      health: null
      usual: null
      builds: []
    - id: 4
      hostname: nuc4
      mac: 02:00:00:00:01:04
      server_type: nuc
      options: {}
      state: pxe_ready
      state_since: '2027-01-09T10:47:38.714Z'
      registered_at: '2027-01-09T10:47:37.475Z'
      ip: null
      hardware_id: null
      memory_mib: null
      inventory_pending: false
      retry_until: null
      protected: null
      armed_until: '2027-01-09T11:32:38.714Z'
      operation_id: 3
      expected: the machine to boot from the network and fetch its boot script
      expected_by: '2027-01-09T11:17:44.416Z'
      attention: power
      health: null
      usual:
        samples: 1
        state_seconds: 0.091
        before_seconds: 0
        total_seconds: 6.243
      builds:
      - id: 3
        kind: rebuild
        noun: installation
        outcome: null
        started_at: '2027-01-09T10:47:38.714Z'
        finished_at: null
    next: null
  operations:
    operations:
    - id: 3
      host_id: 4
      hostname: nuc4
      kind: rebuild
      noun: installation
      started_by: token environment
      started_at: '2027-01-09T10:47:38.714Z'
      active: true
      paused: null
      waiting_for:
        reason: power
        message: 'Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines).'
        request: null
        command: null
      outcome: null
      unfinished_steps: []
      detail: ''
      cause: ''
      evidence: []
      advice: []
      finished_at: null
    - id: 2
      host_id: 2
      hostname: nuc2
      kind: rebuild
      noun: installation
      started_by: token environment
      started_at: '2027-01-09T10:47:36.763Z'
      active: false
      paused: null
      waiting_for: null
      outcome: cancelled
      unfinished_steps: []
      detail: cancelled by token environment
      cause: cancelled by token environment
      evidence: []
      advice: []
      finished_at: '2027-01-09T10:47:36.837Z'
    - id: 1
      host_id: 1
      hostname: nuc1
      kind: rebuild
      noun: installation
      started_by: token environment
      started_at: '2027-01-09T10:47:28.335Z'
      active: false
      paused: null
      waiting_for: null
      outcome: done
      unfinished_steps: []
      detail: ''
      cause: ''
      evidence: []
      advice: []
      finished_at: '2027-01-09T10:47:34.578Z'
  activity?limit=1000:
    activity:
    - id: 52
      at: '2027-01-09T10:47:43.952Z'
      event: access.signed_in
      level: info
      message: admin (browser 1) signed in with the role admin from 127.0.0.1 (unknown browser)
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 51
      at: '2027-01-09T10:47:41.704Z'
      event: access.token_revoked
      level: info
      message: token revoked revoked by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 50
      at: '2027-01-09T10:47:40.860Z'
      event: access.token_created
      level: info
      message: token revoked with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 49
      at: '2027-01-09T10:47:39.839Z'
      event: access.token_created
      level: info
      message: token valid with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 48
      at: '2027-01-09T10:47:39.824Z'
      event: machine.sighted
      level: info
      message: 'unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script'
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 47
      at: '2027-01-09T10:47:38.780Z'
      event: host.protected
      level: info
      message: 'protected by token environment: it has the photos'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 46
      at: '2027-01-09T10:47:38.748Z'
      event: host.power
      level: warning
      message: 'Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 45
      at: '2027-01-09T10:47:38.714Z'
      event: host.rebuild_started
      level: info
      message: the installer will be offered to 02:00:00:00:01:04
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: registered
      after: pxe_ready
    - id: 44
      at: '2027-01-09T10:47:38.714Z'
      event: rebuild.requested
      level: info
      message: 'installation started by token environment: erases a disk that is identified when the machine boots (planned: /dev/nvme0n1); root gets the password that is set in provd for new hosts'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 43
      at: '2027-01-09T10:47:37.475Z'
      event: host.registered
      level: info
      message: 'nuc4 registered by token environment: 02:00:00:00:01:04, NUC'
      host_id: 4
      hostname: nuc4
      operation_id: null
      before: null
      after: null
    - id: 42
      at: '2027-01-09T10:47:37.295Z'
      event: host.registered
      level: info
      message: 'nuc3 registered by token environment: 02:00:00:00:01:03, NUC'
      host_id: 3
      hostname: nuc3
      operation_id: null
      before: null
      after: null
    - id: 41
      at: '2027-01-09T10:47:36.837Z'
      event: operation.cancelled
      level: warning
      message: installation of nuc2 cancelled by token environment
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 40
      at: '2027-01-09T10:47:36.837Z'
      event: host.broken_off
      level: info
      message: 'stopped: the host boots from its local disk'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: pxe_ready
      after: failed
    - id: 39
      at: '2027-01-09T10:47:36.791Z'
      event: host.power
      level: warning
      message: 'Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 38
      at: '2027-01-09T10:47:36.763Z'
      event: host.rebuild_started
      level: info
      message: the installer will be offered to 02:00:00:00:01:02
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: registered
      after: pxe_ready
    - id: 37
      at: '2027-01-09T10:47:36.763Z'
      event: rebuild.requested
      level: info
      message: 'installation started by token environment: erases a disk that is identified when the machine boots (planned: /dev/nvme0n1); root gets the password that is set in provd for new hosts'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 36
      at: '2027-01-09T10:47:35.495Z'
      event: host.registered
      level: info
      message: 'nuc2 registered by token environment: 02:00:00:00:01:02, NUC'
      host_id: 2
      hostname: nuc2
      operation_id: null
      before: null
      after: null
    - id: 35
      at: '2027-01-09T10:47:34.578Z'
      event: operation.done
      level: info
      message: installation of nuc1 done
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 34
      at: '2027-01-09T10:47:34.578Z'
      event: host.completed
      level: info
      message: nuc1 is in the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: joining
      after: ready
    - id: 33
      at: '2027-01-09T10:47:34.578Z'
      event: host.keys_new
      level: info
      message: nuc1 has new SSH host keys. For your ssh and Ansible, run `sudo provd export -o known_hosts >> ~/.ssh/known_hosts`
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 32
      at: '2027-01-09T10:47:34.552Z'
      event: key.removed
      level: info
      message: temporary SSH key removed and verified
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 31
      at: '2027-01-09T10:47:34.240Z'
      event: profile.applied
      level: info
      message: the system disk of nuc1 has 96 GiB for root, 8 GiB for swap, 811 GiB for the thin pool
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 30
      at: '2027-01-09T10:47:32.701Z'
      event: join.verified
      level: info
      message: another node confirmed that nuc1 is in the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 29
      at: '2027-01-09T10:47:32.322Z'
      event: join.certificate
      level: info
      message: waiting for pveproxy on nuc1 to load its new certificate
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 28
      at: '2027-01-09T10:47:32.098Z'
      event: join.waits_for_quorum
      level: info
      message: waiting for quorum
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 27
      at: '2027-01-09T10:47:31.949Z'
      event: join.progress
      level: info
      message: stopping pve-cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 26
      at: '2027-01-09T10:47:31.900Z'
      event: join.started
      level: info
      message: 'the cluster has a new node nuc1: starting corosync'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 25
      at: '2027-01-09T10:47:31.803Z'
      event: join.progress
      level: info
      message: adding nuc1 to the cluster with 127.77.1.1 on link 0
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 24
      at: '2027-01-09T10:47:31.542Z'
      event: host.join_started
      level: info
      message: joining the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: first_boot
      after: joining
    - id: 23
      at: '2027-01-09T10:47:30.779Z'
      event: profile.applied
      level: info
      message: 'data disks: no change needed'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 22
      at: '2027-01-09T10:47:30.558Z'
      event: profile.started
      level: info
      message: 'setting up: data disks'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 21
      at: '2027-01-09T10:47:29.751Z'
      event: host.phoned_home
      level: info
      message: the new system reported from 127.77.1.1
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installed
      after: first_boot
    - id: 20
      at: '2027-01-09T10:47:29.036Z'
      event: host.install_reported
      level: info
      message: installed as nuc1.home.arpa; 3 SSH host keys pinned
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installing
      after: installed
    - id: 19
      at: '2027-01-09T10:47:29.010Z'
      event: installer.progress
      level: info
      message: 'installer at 100%: done'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 18
      at: '2027-01-09T10:47:28.898Z'
      event: installer.progress
      level: info
      message: 'installer at 50%: configuring base system'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 17
      at: '2027-01-09T10:47:28.842Z'
      event: installer.progress
      level: info
      message: 'installer at 2%: create partitions'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 16
      at: '2027-01-09T10:47:28.807Z'
      event: boot.first_boot_script
      level: info
      message: the installer fetched the first-boot script
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 15
      at: '2027-01-09T10:47:28.758Z'
      event: host.answer_sent
      level: info
      message: 'answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_booted
      after: installing
    - id: 14
      at: '2027-01-09T10:47:28.627Z'
      event: boot.initrd
      level: info
      message: 'downloaded proxmox.iso: 72 KiB in 0.002 s'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 13
      at: '2027-01-09T10:47:28.584Z'
      event: disks.selected
      level: info
      message: 'the installer will erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 12
      at: '2027-01-09T10:47:28.584Z'
      event: host.inspected
      level: info
      message: 'inspected NUC13ANHi5, serial G6AN000101 / BTAN000101, UUID 9f1c2b00-5d3a-4c86-9be1-020000000101; 31.5 GiB of memory; network cards: 02:00:00:00:01:01 (link), 12:00:00:00:01:01 (no link); disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 11
      at: '2027-01-09T10:47:28.529Z'
      event: boot.live_system
      level: info
      message: 'downloaded the live system: 48.2 KiB'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 10
      at: '2027-01-09T10:47:28.484Z'
      event: boot.kernel
      level: info
      message: 'downloaded the installer kernel: 791 bytes'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 9
      at: '2027-01-09T10:47:28.426Z'
      event: host.script_fetched
      level: info
      message: '127.0.0.1 fetched its boot script: installer'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_ready
      after: pxe_booted
    - id: 8
      at: '2027-01-09T10:47:28.387Z'
      event: host.power
      level: warning
      message: 'Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 7
      at: '2027-01-09T10:47:28.335Z'
      event: host.rebuild_started
      level: info
      message: the installer will be offered to 02:00:00:00:01:01
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: registered
      after: pxe_ready
    - id: 6
      at: '2027-01-09T10:47:28.335Z'
      event: rebuild.requested
      level: info
      message: 'installation started by token environment: erases a disk that is identified when the machine boots (planned: /dev/nvme0n1); root gets the password that is set in provd for new hosts'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 5
      at: '2027-01-09T10:47:27.682Z'
      event: host.registered
      level: info
      message: 'nuc1 registered by token environment: 02:00:00:00:01:01, NUC'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 4
      at: '2027-01-09T10:47:27.322Z'
      event: cluster.host_key_pinned
      level: info
      message: pinned the host key SHA256:tDOoun3bXjhzfN3jl+FaHVw9yZOoNk0KH6ad4uSxuzU of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 3
      at: '2027-01-09T10:47:27.318Z'
      event: cluster.host_key_pinned
      level: info
      message: pinned the host key SHA256:ntL9XCYwvRvfxN1U3duYw4IauhtM0jDKEUqCDxi2TXI of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 2
      at: '2027-01-09T10:47:27.046Z'
      event: image.imported
      level: info
      message: token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 1
      at: '2027-01-09T10:47:26.733Z'
      event: access.token_created
      level: info
      message: token environment with the role admin set by the configuration
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
  sightings:
    sightings:
    - mac: 02:00:00:00:01:09
      address: 127.0.0.1
      via: requested an iPXE script
      first_seen: '2027-01-09T10:47:38.815Z'
      last_seen: '2027-01-09T10:47:38.815Z'
      times: 1
      vendor: locally administered
      model: ''
      firmware: ''
      label: ''
      ignored: false
  images:
    images:
    - id: 1
      name: proxmox-ve_9.2-1
      product: pve
      release: 9.2-1
      sha256: 90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931
      size: 67584
      imported_at: '2027-01-09T10:47:27.046Z'
      is_default: true
      memory_needed_mib: 8192
      proven_by: 1
      refuted_by: null
      live_system_warning: ''
    tools: []
    problems: []
  images/uploads:
    uploads:
    - id: 3cff69b06bf0a9db
      name: new.iso
      size: 1048576
      offset: 0
      sha256: null
      image_name: null
      started_by: token environment
      complete: false
      job_id: null
      largest_chunk: 1048576
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:47:26.733+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:47:27.046+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:47:27.318+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:ntL9XCYwvRvfxN1U3duYw4IauhtM0jDKEUqCDxi2TXI of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:47:27.322+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:tDOoun3bXjhzfN3jl+FaHVw9yZOoNk0KH6ad4uSxuzU of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:47:27.682+00:00','host.registered','info','nuc1 registered by token environment: 02:00:00:00:01:01, NUC',1,'nuc1',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:47:28.335+00:00','rebuild.requested','info','installation started by token environment: erases a disk that is identified when the machine boots (planned: /dev/nvme0n1); root gets the password that is set in provd for new hosts',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:47:28.335+00:00','host.rebuild_started','info','the installer will be offered to 02:00:00:00:01:01',1,'nuc1',1,'registered','pxe_ready','');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:47:28.387+00:00','host.power','warning','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:47:28.426+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'nuc1',1,'pxe_ready','pxe_booted','');
  INSERT INTO "activity" VALUES(10,'2027-01-09T10:47:28.484+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-09T10:47:28.529+00:00','boot.live_system','info','downloaded the live system: 48.2 KiB',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-09T10:47:28.584+00:00','host.inspected','info','inspected NUC13ANHi5, serial G6AN000101 / BTAN000101, UUID 9f1c2b00-5d3a-4c86-9be1-020000000101; 31.5 GiB of memory; network cards: 02:00:00:00:01:01 (link), 12:00:00:00:01:01 (no link); disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-09T10:47:28.584+00:00','disks.selected','info','the installer will erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-09T10:47:28.627+00:00','boot.initrd','info','downloaded proxmox.iso: 72 KiB in 0.002 s',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(15,'2027-01-09T10:47:28.758+00:00','host.answer_sent','info','answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'nuc1',1,'pxe_booted','installing','');
  INSERT INTO "activity" VALUES(16,'2027-01-09T10:47:28.807+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(17,'2027-01-09T10:47:28.842+00:00','installer.progress','info','installer at 2%: create partitions',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(18,'2027-01-09T10:47:28.898+00:00','installer.progress','info','installer at 50%: configuring base system',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(19,'2027-01-09T10:47:29.010+00:00','installer.progress','info','installer at 100%: done',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(20,'2027-01-09T10:47:29.036+00:00','host.install_reported','info','installed as nuc1.home.arpa; 3 SSH host keys pinned',1,'nuc1',1,'installing','installed','');
  INSERT INTO "activity" VALUES(21,'2027-01-09T10:47:29.751+00:00','host.phoned_home','info','the new system reported from 127.77.1.1',1,'nuc1',1,'installed','first_boot','');
  INSERT INTO "activity" VALUES(22,'2027-01-09T10:47:30.558+00:00','profile.started','info','setting up: data disks',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(23,'2027-01-09T10:47:30.779+00:00','profile.applied','info','data disks: no change needed',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(24,'2027-01-09T10:47:31.542+00:00','host.join_started','info','joining the cluster',1,'nuc1',1,'first_boot','joining','');
  INSERT INTO "activity" VALUES(25,'2027-01-09T10:47:31.803+00:00','join.progress','info','adding nuc1 to the cluster with 127.77.1.1 on link 0',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(26,'2027-01-09T10:47:31.900+00:00','join.started','info','the cluster has a new node nuc1: starting corosync',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(27,'2027-01-09T10:47:31.949+00:00','join.progress','info','stopping pve-cluster',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(28,'2027-01-09T10:47:32.098+00:00','join.waits_for_quorum','info','waiting for quorum',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(29,'2027-01-09T10:47:32.322+00:00','join.certificate','info','waiting for pveproxy on nuc1 to load its new certificate',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(30,'2027-01-09T10:47:32.701+00:00','join.verified','info','another node confirmed that nuc1 is in the cluster',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(31,'2027-01-09T10:47:34.240+00:00','profile.applied','info','the system disk of nuc1 has 96 GiB for root, 8 GiB for swap, 811 GiB for the thin pool',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(32,'2027-01-09T10:47:34.552+00:00','key.removed','info','temporary SSH key removed and verified',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(33,'2027-01-09T10:47:34.578+00:00','host.keys_new','info','nuc1 has new SSH host keys. For your ssh and Ansible, run `sudo provd export -o known_hosts >> ~/.ssh/known_hosts`',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(34,'2027-01-09T10:47:34.578+00:00','host.completed','info','nuc1 is in the cluster',1,'nuc1',1,'joining','ready','');
  INSERT INTO "activity" VALUES(35,'2027-01-09T10:47:34.578+00:00','operation.done','info','installation of nuc1 done',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(36,'2027-01-09T10:47:35.495+00:00','host.registered','info','nuc2 registered by token environment: 02:00:00:00:01:02, NUC',2,'nuc2',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(37,'2027-01-09T10:47:36.763+00:00','rebuild.requested','info','installation started by token environment: erases a disk that is identified when the machine boots (planned: /dev/nvme0n1); root gets the password that is set in provd for new hosts',2,'nuc2',2,NULL,NULL,'');
  INSERT INTO "activity" VALUES(38,'2027-01-09T10:47:36.763+00:00','host.rebuild_started','info','the installer will be offered to 02:00:00:00:01:02',2,'nuc2',2,'registered','pxe_ready','');
  INSERT INTO "activity" VALUES(39,'2027-01-09T10:47:36.791+00:00','host.power','warning','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',2,'nuc2',2,NULL,NULL,'');
  INSERT INTO "activity" VALUES(40,'2027-01-09T10:47:36.837+00:00','host.broken_off','info','stopped: the host boots from its local disk',2,'nuc2',2,'pxe_ready','failed','');
  INSERT INTO "activity" VALUES(41,'2027-01-09T10:47:36.837+00:00','operation.cancelled','warning','installation of nuc2 cancelled by token environment',2,'nuc2',2,NULL,NULL,'');
  INSERT INTO "activity" VALUES(42,'2027-01-09T10:47:37.295+00:00','host.registered','info','nuc3 registered by token environment: 02:00:00:00:01:03, NUC',3,'nuc3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(43,'2027-01-09T10:47:37.475+00:00','host.registered','info','nuc4 registered by token environment: 02:00:00:00:01:04, NUC',4,'nuc4',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(44,'2027-01-09T10:47:38.714+00:00','rebuild.requested','info','installation started by token environment: erases a disk that is identified when the machine boots (planned: /dev/nvme0n1); root gets the password that is set in provd for new hosts',4,'nuc4',3,NULL,NULL,'');
  INSERT INTO "activity" VALUES(45,'2027-01-09T10:47:38.714+00:00','host.rebuild_started','info','the installer will be offered to 02:00:00:00:01:04',4,'nuc4',3,'registered','pxe_ready','');
  INSERT INTO "activity" VALUES(46,'2027-01-09T10:47:38.748+00:00','host.power','warning','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',4,'nuc4',3,NULL,NULL,'');
  INSERT INTO "activity" VALUES(47,'2027-01-09T10:47:38.780+00:00','host.protected','info','protected by token environment: it has the photos',1,'nuc1',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(48,'2027-01-09T10:47:39.824+00:00','machine.sighted','info','unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(49,'2027-01-09T10:47:39.839+00:00','access.token_created','info','token valid with the role operate created by root',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(50,'2027-01-09T10:47:40.860+00:00','access.token_created','info','token revoked with the role operate created by root',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(51,'2027-01-09T10:47:41.704+00:00','access.token_revoked','info','token revoked revoked by root',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(52,'2027-01-09T10:47:43.952+00:00','access.signed_in','info','admin (browser 1) signed in with the role admin from 127.0.0.1 (unknown browser)',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "baselines" VALUES(2,'{}');
  INSERT INTO "baselines" VALUES(3,'{}');
  INSERT INTO "boot_loaders" VALUES(1,'02:00:00:00:01:01','{"secure_boot": null, "is_current": false, "used": [], "is_loading": false, "stalled": [], "working_build": "", "live_attempt": {"operation_id": 1, "image": "90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931", "is_stuck": false, "skipped_in": null}, "refusal": null, "hardware": {"processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "memory_mib": 32256, "driver": "igc"}}');
  INSERT INTO "cluster_certificates" VALUES('A9:E4:88:DB:3E:96:0B:1C:BD:D3:9A:43:88:02:B4:02:61:27:F7:B3:5C:6D:D7:7D:29:69:4C:CE:26:F2:D9:6F');
  INSERT INTO "cluster_certificates" VALUES('79:9E:DF:17:14:D3:E3:57:E1:04:6E:D0:A8:E2:90:91:B3:AE:F2:E0:22:0E:0A:2A:E1:06:8B:94:46:23:90:3E');
  INSERT INTO "cluster_certificates" VALUES('E1:07:F4:41:33:FF:FF:85:73:4C:0C:D5:07:BF:6F:8E:A3:EA:3F:2F:C0:A0:11:78:FC:D9:8C:9C:39:98:E3:57');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','79:9E:DF:17:14:D3:E3:57:E1:04:6E:D0:A8:E2:90:91:B3:AE:F2:E0:22:0E:0A:2A:E1:06:8B:94:46:23:90:3E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICDVBC5WKwqaEjVfKUBNjbZcWrd+R2uEkGg22heCxBhb"]','2027-01-09T10:47:32.260+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','A9:E4:88:DB:3E:96:0B:1C:BD:D3:9A:43:88:02:B4:02:61:27:F7:B3:5C:6D:D7:7D:29:69:4C:CE:26:F2:D9:6F','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPHl/+lafkDKwBvFgQ5NbNRFquz+d5MLdqiVcTFZVPsu"]','2027-01-09T10:47:32.260+00:00');
  INSERT INTO "cluster_members" VALUES('nuc1','127.77.1.1','E1:07:F4:41:33:FF:FF:85:73:4C:0C:D5:07:BF:6F:8E:A3:EA:3F:2F:C0:A0:11:78:FC:D9:8C:9C:39:98:E3:57','[]','2027-01-09T10:47:32.260+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["/dev/nvme0n1"], "chosen": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": [], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "chosen_from": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": [], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "boot": "c281780e-68c7-4b3c-9340-330b05bcddc7"}, "expects_list": true, "boots_original": false, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "boot": "c281780e-68c7-4b3c-9340-330b05bcddc7"}, "current": true, "installer_disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 0, "rotational": false, "usb": false, "system": false, "contents": null, "root_pool": []}], "asked": false, "network_entries": [1], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "LVM2_member", "label": "pve", "mount_point": ""}, "bios": false, "same_disks": false}, "erase_too": [], "keep": [], "accepted": []}');
  INSERT INTO "disk_selections" VALUES(2,'{"names": ["/dev/nvme0n1"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "boots_original": false, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": [], "accepted": []}');
  INSERT INTO "disk_selections" VALUES(3,'{"names": ["/dev/nvme0n1"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "boots_original": false, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": [], "accepted": []}');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:47:26.887+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:47:26.886+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:47:26.887+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:47:26.887+00:00','2027-01-09T10:47:26.925+00:00','2027-01-09T10:47:26.925+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('forecast','','2027-01-09T10:47:36.908+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:47:26.887+00:00','2027-01-09T10:47:35.208+00:00','2027-01-09T10:47:35.208+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('pools','nuc1','2027-01-09T10:47:36.907+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('updates','nuc1','2027-01-09T10:47:36.908+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve2','2027-01-09T10:47:36.907+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('snapshots','nuc1','2027-01-09T10:47:36.907+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve1','2027-01-09T10:47:36.907+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('hardware','','2027-01-09T10:47:36.922+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:47:26.887+00:00','2027-01-09T10:47:36.997+00:00','2027-01-09T10:47:36.997+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('replication_jobs','','2027-01-09T10:47:36.906+00:00','2027-01-09T10:47:36.925+00:00','2027-01-09T10:47:36.925+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:47:26.865+00:00','2027-01-09T10:47:44.517+00:00','2027-01-09T10:47:44.517+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:47:26.887+00:00','2027-01-09T10:47:44.557+00:00','2027-01-09T10:47:44.557+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:47:26.888+00:00','2027-01-09T10:47:44.595+00:00','2027-01-09T10:47:44.595+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:47:26.887+00:00','2027-01-09T10:47:44.594+00:00','2027-01-09T10:47:44.594+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:47:26.888+00:00','2027-01-09T10:47:44.595+00:00','2027-01-09T10:47:44.595+00:00',NULL,0,'');
  INSERT INTO "found_guests" VALUES(1,'{"everyone": [], "unread": [], "inherited": []}');
  INSERT INTO "found_guests" VALUES(2,'{"everyone": [], "unread": [], "inherited": []}');
  INSERT INTO "found_guests" VALUES(3,'{"everyone": [], "unread": [], "inherited": []}');
  INSERT INTO "hardware" VALUES(1,'2027-01-09T10:47:29.751+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false, "bios": null, "gpus": []}');
  INSERT INTO "hardware_history" VALUES(1,1,'2027-01-09T10:47:29.751+00:00','2027-01-09T10:47:29.751+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false, "bios": null, "gpus": []}');
  INSERT INTO "hosts" VALUES(1,'nuc1','02:00:00:00:01:01','nuc','{}','ready','2027-01-09T10:47:34.578+00:00','2027-01-09T10:47:27.682+00:00','127.77.1.1','9f1c2b00-5d3a-4c86-9be1-020000000101','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBCc/PZu/7GS8O/hLmP7AFIajrQvhypIi/uURZCU1qhuLbiq1HEnSlA5oA753ck4dt1itXQawJAMDIl2lSPPKkcg=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIO/OXv7Fk37QeKVz9BDu+/qb8w+vsBAgiPh8x6+55IIw", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQC7Q+xOP+4LkQEIxILxuiKotPCxF1jGbt+bGyiR27g1kN+34+nJtOJYFDfPg27qaltUs0qsjXyCdaVX7iyW2Dd5urmdSj2H4tc9XFXTt52Clf+IIoYiUWaXQ4RhBkKZD0K5U0C70nugBUcGRHU+WvzmIWXpHTnp9FmRkhXVBBeHzw=="]',32256,NULL,'it has the photos',NULL,NULL,'{"kernel_arguments": [], "management_mac": null}','{}','{}',NULL);
  INSERT INTO "hosts" VALUES(2,'nuc2','02:00:00:00:01:02','nuc','{}','failed','2027-01-09T10:47:36.837+00:00','2027-01-09T10:47:35.495+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,'{"kernel_arguments": [], "management_mac": null}','{}','{}',NULL);
  INSERT INTO "hosts" VALUES(3,'nuc3','02:00:00:00:01:03','nuc','{"address": {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.53"}, "filesystem": "zfs", "raid": "raid1", "disks": ["/dev/sda", "/dev/sdb"], "timezone": "Europe/Vienna", "keyboard": "de", "country": "at", "mailto": "root@example.org", "domain": "example.org", "discovery": "boot-server", "local_boot": "sanboot", "loader": "ipxe.efi", "links": ["198.51.100.13"], "nodeid": 1, "profile": {"packages": ["htop"]}}','registered','2027-01-09T10:47:37.295+00:00','2027-01-09T10:47:37.295+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{"address": {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.53"}, "filesystem": "zfs", "raid": "raid1", "disks": ["/dev/sda", "/dev/sdb"], "timezone": "Europe/Vienna", "keyboard": "de", "country": "at", "mailto": "root@example.org", "domain": "example.org", "discovery": "boot-server", "local_boot": "sanboot", "loader": "ipxe.efi", "links": ["198.51.100.13"], "nodeid": 1, "profile": {"packages": ["htop"]}}','{}',NULL);
  INSERT INTO "hosts" VALUES(4,'nuc4','02:00:00:00:01:04','nuc','{}','pxe_ready','2027-01-09T10:47:38.714+00:00','2027-01-09T10:47:37.475+00:00',NULL,NULL,'[]',NULL,'2027-01-09T11:32:38.714+00:00','',NULL,NULL,'{"kernel_arguments": [], "management_mac": null}','{}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01", "is_volatile": false}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 0, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}]}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000102"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(3,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(4,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:47:27.046+00:00',1);
  INSERT INTO "installed_root_hashes" VALUES('9fd09321f934e9d43b15385071b300a7ed59e22ac1074f4772bb928e3fbbf9e7');
  INSERT INTO "installer_logs" VALUES(1,'==> auto_installer.log <==
  INFO: Starting auto installer
  INFO: Calling low-level installer
  INFO: progress   2.0 % - create partitions
  INFO: progress  50.0 % - configuring base system
  INFO: Installation done.');
  INSERT INTO "locks" VALUES('host/4',3,'2027-01-09T10:47:38.714+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:47:27.640+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:47:27.598+00:00',0);
  INSERT INTO "member_machines" VALUES('nuc1','lab','["127.77.1.1"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01", "is_volatile": false}], "disks": []}','2027-01-09T10:47:35.404+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:01');
  INSERT INTO "node_history" VALUES('nuc1','2027-01-09T10:47:34.723+00:00','2027-01-09T10:47:34.723+00:00','online');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:47:29.981+00:00','2027-01-09T10:47:34.723+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:47:29.981+00:00','2027-01-09T10:47:34.723+00:00','online');
  INSERT INTO "node_readings" VALUES('nuc1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'nuc1','rebuild','token environment','2027-01-09T10:47:28.335+00:00','done','','2027-01-09T10:47:34.578+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHa0NGo1K/Ql5lecWcIZ0NFno46ae+aIS+NfC5eeEnFg provd-operation-1',NULL,NULL,'2027-01-09T10:47:28.758+00:00',NULL,1,'02:00:00:00:01:01',1,'[]','[]','',0,'done',1,'[]',1);
  INSERT INTO "operations" VALUES(2,2,'nuc2','rebuild','token environment','2027-01-09T10:47:36.763+00:00','cancelled','cancelled by token environment','2027-01-09T10:47:36.837+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPRw0+9ICM1hU5uH3H0jEVma+Xp+JJj4m567uHAfjY23 provd-operation-2',NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,'cancelled',1,'[]',1);
  INSERT INTO "operations" VALUES(3,4,'nuc4','rebuild','token environment','2027-01-09T10:47:38.714+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILwW8arMWwU57Jjvv9SP0xxtA+kzmbM7+bW6pjd2jSlQ provd-operation-3',X'3C78819E8F392F6A736265B7ECC7764EBB1F8433B460B7FE9B8666DD1C1C8E4810E61928CD55692042893D1D185D2C6EAF0242B382BD3292A163622E2EEC2CE83B95307AB8D49D67',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,1,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "profile_steps" VALUES(1,'data disks','first_boot','done','no change needed',NULL);
  INSERT INTO "proven_images" VALUES('90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',1,0);
  INSERT INTO "recovery" VALUES(1,'39F92D48ACF8E6AD',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sessions" VALUES(1,X'C4448EEBCDB16FFFCCE929617C722F6993082A5575554E29B58032FB99908365','','admin','127.0.0.1','unknown browser','2027-01-09T10:47:43.949+00:00','2027-01-09T10:47:43.949+00:00',NULL);
  INSERT INTO "sightings" VALUES('02:00:00:00:01:09','127.0.0.1','requested an iPXE script','2027-01-09T10:47:38.815+00:00','2027-01-09T10:47:38.815+00:00',1,'',0,'','');
  INSERT INTO "sign_in_links" VALUES(X'12DA6EBD752035AF5F54CF4319E5BB1F2D29AC5144CFE100478B78856D69C373','2027-01-09T10:47:42.666+00:00','2027-01-09T11:02:42.666+00:00','2027-01-09T10:47:43.949+00:00','','admin');
  INSERT INTO "sign_in_links" VALUES(X'41DB34AB59C30C94E564458663A17DDFA9788884E6A9179A6AC7CA70C0E7A6E4','2027-01-09T10:47:43.628+00:00','2027-01-09T11:02:43.628+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,40,'add_storage','Add its storage for guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,58,'await_internet','Finish what needs the internet','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'back_up_guests','Shut down and back up the guests that stay','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,12,'boot','Boot from the network','pxe_ready',1,'2027-01-09T10:47:28.335+00:00','2027-01-09T10:47:28.464+00:00','done','',7,0,0);
  INSERT INTO "steps" VALUES(1,51,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,41,'check_gpu','Check GPU passthrough','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,44,'check_readiness','Check its disk, networks and storages','joining',1,'2027-01-09T10:47:33.802+00:00','2027-01-09T10:47:34.365+00:00','done','',30,0,0);
  INSERT INTO "steps" VALUES(1,57,'check_restart','Check whether it needs a reboot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,20,'clock','Check its clock','first_boot',1,'2027-01-09T10:47:30.089+00:00','2027-01-09T10:47:30.540+00:00','done','',21,0,0);
  INSERT INTO "steps" VALUES(1,42,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,43,'compare_nodes','Compare with the other nodes','joining',1,'2027-01-09T10:47:33.141+00:00','2027-01-09T10:47:33.802+00:00','done','',30,0,0);
  INSERT INTO "steps" VALUES(1,18,'confirm','Verify the machine''s identity','first_boot',1,'2027-01-09T10:47:30.042+00:00','2027-01-09T10:47:30.089+00:00','done','it is known',21,0,1);
  INSERT INTO "steps" VALUES(1,36,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,26,'data_disks','Import its data disks','first_boot',1,'2027-01-09T10:47:30.552+00:00','2027-01-09T10:47:30.792+00:00','done','data disks: no change needed',21,0,1);
  INSERT INTO "steps" VALUES(1,50,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,34,'finish_join','Clean up after the join','joining',1,'2027-01-09T10:47:32.870+00:00','2027-01-09T10:47:33.122+00:00','done','',30,0,0);
  INSERT INTO "steps" VALUES(1,39,'finish_profile','Finish the profile','joining',1,'2027-01-09T10:47:33.122+00:00','2027-01-09T10:47:33.141+00:00','done','its profile has none',30,0,1);
  INSERT INTO "steps" VALUES(1,21,'grow_root','Grow the root volume','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,15,'install','Install the system','installing',1,'2027-01-09T10:47:28.787+00:00','2027-01-09T10:47:29.059+00:00','done','',15,0,0);
  INSERT INTO "steps" VALUES(1,32,'join','Join the cluster','joining',1,'2027-01-09T10:47:31.555+00:00','2027-01-09T10:47:32.711+00:00','done','',24,0,0);
  INSERT INTO "steps" VALUES(1,10,'leave','Disable its cluster services and reboot','pxe_ready',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,2,'leave_ha','Take the guests that cannot migrate from HA','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,14,'leave_offline','Remove its old entry from the cluster','installing',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,17,'log_in','Log in over SSH','first_boot',1,'2027-01-09T10:47:29.776+00:00','2027-01-09T10:47:30.042+00:00','done','',21,0,0);
  INSERT INTO "steps" VALUES(1,29,'match_versions','Update it to the cluster''s versions','first_boot',1,'2027-01-09T10:47:30.802+00:00','2027-01-09T10:47:31.004+00:00','done','it is not behind in the 5 Proxmox VE packages that provd compares; others may have updates',23,0,1);
  INSERT INTO "steps" VALUES(1,4,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,25,'network','Set up the network','first_boot',1,'2027-01-09T10:47:30.540+00:00','2027-01-09T10:47:30.552+00:00','done','its profile has none',21,0,1);
  INSERT INTO "steps" VALUES(1,56,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,19,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,28,'profile','Apply the profile','first_boot',1,'2027-01-09T10:47:30.792+00:00','2027-01-09T10:47:30.802+00:00','done','its profile has none',23,0,1);
  INSERT INTO "steps" VALUES(1,8,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,46,'remove_key','Remove the temporary SSH key','joining',1,'2027-01-09T10:47:34.365+00:00','2027-01-09T10:47:34.561+00:00','done','',31,0,0);
  INSERT INTO "steps" VALUES(1,30,'restart','Reboot if a package or setting needs it','first_boot',1,'2027-01-09T10:47:31.004+00:00','2027-01-09T10:47:31.459+00:00','done','none needs it',23,0,1);
  INSERT INTO "steps" VALUES(1,11,'restart_only_node','Reboot','pxe_ready',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,23,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,55,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,24,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,22,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,38,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,35,'restore_votes','Restore its votes','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,49,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,53,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,52,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,9,'save_cluster','Save and verify the cluster''s configuration','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,33,'sdn','Apply the cluster''s SDN','joining',1,'2027-01-09T10:47:32.711+00:00','2027-01-09T10:47:32.870+00:00','done','the cluster has none',30,0,1);
  INSERT INTO "steps" VALUES(1,0,'snapshot','Back up its configuration','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,37,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,45,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,13,'start_installer','Start the installer','pxe_booted',1,'2027-01-09T10:47:28.464+00:00','2027-01-09T10:47:28.787+00:00','done','',9,0,0);
  INSERT INTO "steps" VALUES(1,3,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,47,'start_network_servers','Start its router and DNS server','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,48,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,16,'start_system','Reboot into the new system','installed',1,'2027-01-09T10:47:29.059+00:00','2027-01-09T10:47:29.776+00:00','done','',20,0,0);
  INSERT INTO "steps" VALUES(1,7,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,27,'take_repository','Use the repository of the other nodes','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,54,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,31,'wait_to_join','Wait until the cluster is ready','first_boot',1,'2027-01-09T10:47:31.459+00:00','2027-01-09T10:47:31.555+00:00','done','',23,0,0);
  INSERT INTO "steps" VALUES(2,40,'add_storage','Add its storage for guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,58,'await_internet','Finish what needs the internet','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,5,'back_up_guests','Shut down and back up the guests that stay','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,12,'boot','Boot from the network','pxe_ready',1,'2027-01-09T10:47:36.763+00:00','2027-01-09T10:47:36.817+00:00','cancelled','cancelled by token environment',38,0,0);
  INSERT INTO "steps" VALUES(2,51,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,41,'check_gpu','Check GPU passthrough','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,44,'check_readiness','Check its disk, networks and storages','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,57,'check_restart','Check whether it needs a reboot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,20,'clock','Check its clock','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,42,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,43,'compare_nodes','Compare with the other nodes','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,18,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,36,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,26,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,50,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,34,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,39,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,21,'grow_root','Grow the root volume','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,15,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,32,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,10,'leave','Disable its cluster services and reboot','pxe_ready',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,2,'leave_ha','Take the guests that cannot migrate from HA','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,14,'leave_offline','Remove its old entry from the cluster','installing',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,17,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,29,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,4,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,25,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,56,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,19,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,28,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,8,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,46,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,1,0);
  INSERT INTO "steps" VALUES(2,30,'restart','Reboot if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,11,'restart_only_node','Reboot','pxe_ready',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,23,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,55,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,24,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,22,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,38,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,35,'restore_votes','Restore its votes','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,49,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,53,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,52,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,9,'save_cluster','Save and verify the cluster''s configuration','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,33,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,0,'snapshot','Back up its configuration','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,37,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,45,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,13,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,3,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,47,'start_network_servers','Start its router and DNS server','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,48,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,16,'start_system','Reboot into the new system','installed',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,7,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,27,'take_repository','Use the repository of the other nodes','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,54,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(2,31,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,40,'add_storage','Add its storage for guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,58,'await_internet','Finish what needs the internet','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,5,'back_up_guests','Shut down and back up the guests that stay','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,12,'boot','Boot from the network','pxe_ready',1,'2027-01-09T10:47:38.714+00:00',NULL,NULL,'',45,0,0);
  INSERT INTO "steps" VALUES(3,51,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,41,'check_gpu','Check GPU passthrough','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,44,'check_readiness','Check its disk, networks and storages','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,57,'check_restart','Check whether it needs a reboot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,20,'clock','Check its clock','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,42,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,43,'compare_nodes','Compare with the other nodes','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,18,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,36,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,26,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,50,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,34,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,39,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,21,'grow_root','Grow the root volume','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,15,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,32,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,10,'leave','Disable its cluster services and reboot','pxe_ready',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,2,'leave_ha','Take the guests that cannot migrate from HA','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,14,'leave_offline','Remove its old entry from the cluster','installing',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,17,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,29,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,4,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,25,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,56,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,19,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,28,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,8,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,46,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,30,'restart','Reboot if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,11,'restart_only_node','Reboot','pxe_ready',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,23,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,55,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,24,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,22,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,38,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,35,'restore_votes','Restore its votes','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,49,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,53,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,52,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,9,'save_cluster','Save and verify the cluster''s configuration','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,33,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,0,'snapshot','Back up its configuration','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,37,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,45,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,13,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,3,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,47,'start_network_servers','Start its router and DNS server','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,48,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,16,'start_system','Reboot into the new system','installed',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,7,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,27,'take_repository','Use the repository of the other nodes','first_boot',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,54,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(3,31,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:47:26.733+00:00','2027-01-09T10:47:26.924+00:00',NULL,'admin',NULL);
  INSERT INTO "tokens" VALUES(2,'valid',X'CA82F4201DC0E73E712145E71E9D6D1047057406DE201CB4E3B8FBD83DB191C9','2027-01-09T10:47:39.839+00:00',NULL,NULL,'operate',NULL);
  INSERT INTO "tokens" VALUES(3,'revoked',X'F308F22C517BE958F7CD96151D8766323D8158351798ECDDC9415A594687A8DB','2027-01-09T10:47:40.860+00:00',NULL,'2027-01-09T10:47:41.704+00:00','operate',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',3);
  INSERT INTO "sqlite_sequence" VALUES('sessions',1);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',3);
  INSERT INTO "sqlite_sequence" VALUES('activity',52);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',4);
