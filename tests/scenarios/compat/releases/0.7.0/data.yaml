at: 1798630461
members:
- pve1
- pve2
- nuc1
guests: {}
maintenance: []
access:
  valid: provd_DtwJ-3fbNzjOaWS0hSlsGEsH-w1DmqybW1W_brUWuQM
  revoked: provd_0KURn9WP7wGiLh5g-8YJ-rJXq42Ry9lsviaV0CbejN0
  link: NMBx2aRE2mz7D3k_xV86seWTJhHOosYwrndbN-uopCo
  cookie: provd_session=lrotik37XxwLlN6vUsL86vv9VQG0XqBaMp-Ilc1DLJY
lists:
  hosts:
    hosts:
    - id: 1
      hostname: nuc1
      mac: 02:00:00:00:01:01
      server_type: nuc
      options: {}
      state: ready
      state_since: '2026-12-30T11:34:07.629Z'
      registered_at: '2026-12-30T11:34:00.497Z'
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
        status: well
        message: nuc1 is online.
        since: null
        needs_attention: false
        online: true
        contact: online
        degraded: []
        pools_checked_at: '2026-12-30T11:34:19.379Z'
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
        outcome: done
        started_at: '2026-12-30T11:34:01.188Z'
        finished_at: '2026-12-30T11:34:07.629Z'
    - id: 2
      hostname: nuc2
      mac: 02:00:00:00:01:02
      server_type: nuc
      options: {}
      state: failed
      state_since: '2026-12-30T11:34:10.377Z'
      registered_at: '2026-12-30T11:34:09.272Z'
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
        outcome: cancelled
        started_at: '2026-12-30T11:34:10.288Z'
        finished_at: '2026-12-30T11:34:10.377Z'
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
      state_since: '2026-12-30T11:34:10.580Z'
      registered_at: '2026-12-30T11:34:10.580Z'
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
      state_since: '2026-12-30T11:34:11.629Z'
      registered_at: '2026-12-30T11:34:10.706Z'
      ip: null
      hardware_id: null
      memory_mib: null
      inventory_pending: false
      retry_until: null
      protected: null
      armed_until: '2026-12-30T12:19:11.629Z'
      operation_id: 3
      expected: the machine to boot from the network and fetch its boot script
      expected_by: '2026-12-30T12:04:20.595Z'
      attention: null
      health: null
      usual:
        samples: 1
        state_seconds: 0.089
        before_seconds: 0
        total_seconds: 6.440999999999999
      builds:
      - id: 3
        kind: rebuild
        outcome: null
        started_at: '2026-12-30T11:34:11.629Z'
        finished_at: null
    next: null
  operations:
    operations:
    - id: 3
      host_id: 4
      hostname: nuc4
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-30T11:34:11.629Z'
      active: true
      paused: null
      outcome: null
      detail: ''
      cause: ''
      evidence: []
      advice: []
      finished_at: null
    - id: 2
      host_id: 2
      hostname: nuc2
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-30T11:34:10.288Z'
      active: false
      paused: null
      outcome: cancelled
      detail: cancelled by token environment
      cause: cancelled by token environment
      evidence: []
      advice: []
      finished_at: '2026-12-30T11:34:10.377Z'
    - id: 1
      host_id: 1
      hostname: nuc1
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-30T11:34:01.188Z'
      active: false
      paused: null
      outcome: done
      detail: ''
      cause: ''
      evidence: []
      advice: []
      finished_at: '2026-12-30T11:34:07.629Z'
  activity?limit=1000:
    activity:
    - id: 54
      at: '2026-12-30T11:34:20.060Z'
      event: access.signed_in
      level: info
      message: admin (browser 1) signed in with the role admin from 127.0.0.1 (unknown browser)
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 53
      at: '2026-12-30T11:34:19.379Z'
      event: node.seen
      level: info
      message: provd has read the pools of nuc1.
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 52
      at: '2026-12-30T11:34:19.357Z'
      event: node.seen
      level: info
      message: provd has read the pools of pve2.
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 51
      at: '2026-12-30T11:34:19.315Z'
      event: node.seen
      level: info
      message: provd has read the pools of pve1.
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 50
      at: '2026-12-30T11:34:16.656Z'
      event: access.token_revoked
      level: info
      message: token revoked revoked by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 49
      at: '2026-12-30T11:34:15.385Z'
      event: access.token_created
      level: info
      message: token revoked with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 48
      at: '2026-12-30T11:34:13.589Z'
      event: access.token_created
      level: info
      message: token valid with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 47
      at: '2026-12-30T11:34:12.765Z'
      event: machine.sighted
      level: info
      message: 'unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script'
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 46
      at: '2026-12-30T11:34:11.704Z'
      event: host.protected
      level: info
      message: 'protected by token environment: it has the photos'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 45
      at: '2026-12-30T11:34:11.672Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 44
      at: '2026-12-30T11:34:11.672Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 43
      at: '2026-12-30T11:34:11.629Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:04'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: registered
      after: pxe_ready
    - id: 42
      at: '2026-12-30T11:34:10.706Z'
      event: host.registered
      level: info
      message: 'nuc4 registered by token environment: 02:00:00:00:01:04, NUC'
      host_id: 4
      hostname: nuc4
      operation_id: null
      before: null
      after: null
    - id: 41
      at: '2026-12-30T11:34:10.580Z'
      event: host.registered
      level: info
      message: 'nuc3 registered by token environment: 02:00:00:00:01:03, NUC'
      host_id: 3
      hostname: nuc3
      operation_id: null
      before: null
      after: null
    - id: 40
      at: '2026-12-30T11:34:10.377Z'
      event: operation.cancelled
      level: warning
      message: rebuild of nuc2 cancelled by token environment
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 39
      at: '2026-12-30T11:34:10.377Z'
      event: host.broken_off
      level: info
      message: 'failed: the host boots from its local disk'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: pxe_ready
      after: failed
    - id: 38
      at: '2026-12-30T11:34:10.323Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 37
      at: '2026-12-30T11:34:10.323Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 36
      at: '2026-12-30T11:34:10.288Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:02'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: registered
      after: pxe_ready
    - id: 35
      at: '2026-12-30T11:34:09.272Z'
      event: host.registered
      level: info
      message: 'nuc2 registered by token environment: 02:00:00:00:01:02, NUC'
      host_id: 2
      hostname: nuc2
      operation_id: null
      before: null
      after: null
    - id: 34
      at: '2026-12-30T11:34:07.629Z'
      event: operation.done
      level: info
      message: rebuild of nuc1 done
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 33
      at: '2026-12-30T11:34:07.629Z'
      event: host.completed
      level: info
      message: nuc1 is in the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: joining
      after: ready
    - id: 32
      at: '2026-12-30T11:34:07.597Z'
      event: key.removed
      level: info
      message: temporary SSH key removed and verified
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 31
      at: '2026-12-30T11:34:07.597Z'
      event: rebuild.note
      level: info
      message: provd has ended its work on the host
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 30
      at: '2026-12-30T11:34:06.742Z'
      event: join.verified
      level: info
      message: another node confirmed that nuc1 is in the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 29
      at: '2026-12-30T11:34:06.313Z'
      event: join.waits_for_quorum
      level: info
      message: waiting for quorum
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 28
      at: '2026-12-30T11:34:06.153Z'
      event: join.progress
      level: info
      message: stopping pve-cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 27
      at: '2026-12-30T11:34:06.092Z'
      event: join.started
      level: info
      message: 'the cluster has a new node nuc1: starting corosync'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 26
      at: '2026-12-30T11:34:06.092Z'
      event: rebuild.note
      level: info
      message: the host has the cluster's configuration
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 25
      at: '2026-12-30T11:34:05.894Z'
      event: join.progress
      level: info
      message: adding nuc1 to the cluster with 127.77.1.1 on link 0
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 24
      at: '2026-12-30T11:34:05.385Z'
      event: host.join_started
      level: info
      message: joining the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: first_boot
      after: joining
    - id: 23
      at: '2026-12-30T11:34:04.295Z'
      event: profile.applied
      level: info
      message: 'data disks: no change needed'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 22
      at: '2026-12-30T11:34:04.031Z'
      event: profile.started
      level: info
      message: 'setting up: data disks'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 21
      at: '2026-12-30T11:34:03.679Z'
      event: host.phoned_home
      level: info
      message: the new system reported from 127.77.1.1
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installed
      after: first_boot
    - id: 20
      at: '2026-12-30T11:34:02.541Z'
      event: host.install_reported
      level: info
      message: installed as nuc1.home.arpa; 3 SSH host keys pinned
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installing
      after: installed
    - id: 19
      at: '2026-12-30T11:34:02.335Z'
      event: installer.progress
      level: info
      message: 'installer at 100%: done'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 18
      at: '2026-12-30T11:34:01.873Z'
      event: installer.progress
      level: info
      message: 'installer at 50%: configuring base system'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 17
      at: '2026-12-30T11:34:01.820Z'
      event: installer.progress
      level: info
      message: 'installer at 2%: create partitions'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 16
      at: '2026-12-30T11:34:01.760Z'
      event: boot.first_boot_script
      level: info
      message: the installer fetched the first-boot script
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 15
      at: '2026-12-30T11:34:01.685Z'
      event: host.answer_sent
      level: info
      message: 'answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_booted
      after: installing
    - id: 14
      at: '2026-12-30T11:34:01.499Z'
      event: boot.initrd
      level: info
      message: 'downloaded proxmox.iso: 72 KiB in 0.007 s'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 13
      at: '2026-12-30T11:34:01.445Z'
      event: disks.selected
      level: info
      message: 'the installer will erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 12
      at: '2026-12-30T11:34:01.445Z'
      event: host.inspected
      level: info
      message: 'inspected NUC13ANHi5, serial G6AN000101 / BTAN000101, UUID 9f1c2b00-5d3a-4c86-9be1-020000000101; 31.5 GiB of memory; network cards: 02:00:00:00:01:01 (link), 12:00:00:00:01:01 (no link); disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 11
      at: '2026-12-30T11:34:01.396Z'
      event: boot.live_system
      level: info
      message: 'downloaded the live system: 43.4 KiB'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 10
      at: '2026-12-30T11:34:01.374Z'
      event: boot.kernel
      level: info
      message: 'downloaded the installer kernel: 791 bytes'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 9
      at: '2026-12-30T11:34:01.277Z'
      event: host.script_fetched
      level: info
      message: '127.0.0.1 fetched its boot script: installer'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_ready
      after: pxe_booted
    - id: 8
      at: '2026-12-30T11:34:01.229Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 7
      at: '2026-12-30T11:34:01.229Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 6
      at: '2026-12-30T11:34:01.188Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:01'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: registered
      after: pxe_ready
    - id: 5
      at: '2026-12-30T11:34:00.497Z'
      event: host.registered
      level: info
      message: 'nuc1 registered by token environment: 02:00:00:00:01:01, NUC'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 4
      at: '2026-12-30T11:33:59.809Z'
      event: cluster.host_key_pinned
      level: info
      message: pinned the host key SHA256:ijSTAAWcbrc8gpqU1AUQyT0sEhMCOihsw4ar3Tb7DLI of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 3
      at: '2026-12-30T11:33:59.793Z'
      event: cluster.host_key_pinned
      level: info
      message: pinned the host key SHA256:dAe5dR2LsDwg1dMDlAeFENAHXSMN0bVxe7StL4cRTso of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 2
      at: '2026-12-30T11:33:59.225Z'
      event: image.imported
      level: info
      message: token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 1
      at: '2026-12-30T11:33:58.855Z'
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
      first_seen: '2026-12-30T11:34:11.747Z'
      last_seen: '2026-12-30T11:34:11.747Z'
      times: 1
      vendor: locally administered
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
      imported_at: '2026-12-30T11:33:59.225Z'
      is_default: true
      memory_needed_mib: 8192
      proven_by: 1
      refuted_by: null
    tools: []
    problems: []
  images/uploads:
    uploads:
    - id: 2dfcd434fd2c0bc6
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
  INSERT INTO "activity" VALUES(1,'2026-12-30T11:33:58.855+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2026-12-30T11:33:59.225+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2026-12-30T11:33:59.793+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:dAe5dR2LsDwg1dMDlAeFENAHXSMN0bVxe7StL4cRTso of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2026-12-30T11:33:59.809+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:ijSTAAWcbrc8gpqU1AUQyT0sEhMCOihsw4ar3Tb7DLI of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2026-12-30T11:34:00.497+00:00','host.registered','info','nuc1 registered by token environment: 02:00:00:00:01:01, NUC',1,'nuc1',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2026-12-30T11:34:01.188+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:01',1,'nuc1',1,'registered','pxe_ready','');
  INSERT INTO "activity" VALUES(7,'2026-12-30T11:34:01.229+00:00','host.wake','info','the machine has to boot from the network',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2026-12-30T11:34:01.229+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2026-12-30T11:34:01.277+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'nuc1',1,'pxe_ready','pxe_booted','');
  INSERT INTO "activity" VALUES(10,'2026-12-30T11:34:01.374+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2026-12-30T11:34:01.396+00:00','boot.live_system','info','downloaded the live system: 43.4 KiB',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2026-12-30T11:34:01.445+00:00','host.inspected','info','inspected NUC13ANHi5, serial G6AN000101 / BTAN000101, UUID 9f1c2b00-5d3a-4c86-9be1-020000000101; 31.5 GiB of memory; network cards: 02:00:00:00:01:01 (link), 12:00:00:00:01:01 (no link); disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2026-12-30T11:34:01.445+00:00','disks.selected','info','the installer will erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2026-12-30T11:34:01.499+00:00','boot.initrd','info','downloaded proxmox.iso: 72 KiB in 0.007 s',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(15,'2026-12-30T11:34:01.685+00:00','host.answer_sent','info','answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'nuc1',1,'pxe_booted','installing','');
  INSERT INTO "activity" VALUES(16,'2026-12-30T11:34:01.760+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(17,'2026-12-30T11:34:01.820+00:00','installer.progress','info','installer at 2%: create partitions',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(18,'2026-12-30T11:34:01.873+00:00','installer.progress','info','installer at 50%: configuring base system',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(19,'2026-12-30T11:34:02.335+00:00','installer.progress','info','installer at 100%: done',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(20,'2026-12-30T11:34:02.541+00:00','host.install_reported','info','installed as nuc1.home.arpa; 3 SSH host keys pinned',1,'nuc1',1,'installing','installed','');
  INSERT INTO "activity" VALUES(21,'2026-12-30T11:34:03.679+00:00','host.phoned_home','info','the new system reported from 127.77.1.1',1,'nuc1',1,'installed','first_boot','');
  INSERT INTO "activity" VALUES(22,'2026-12-30T11:34:04.031+00:00','profile.started','info','setting up: data disks',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(23,'2026-12-30T11:34:04.295+00:00','profile.applied','info','data disks: no change needed',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(24,'2026-12-30T11:34:05.385+00:00','host.join_started','info','joining the cluster',1,'nuc1',1,'first_boot','joining','');
  INSERT INTO "activity" VALUES(25,'2026-12-30T11:34:05.894+00:00','join.progress','info','adding nuc1 to the cluster with 127.77.1.1 on link 0',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(26,'2026-12-30T11:34:06.092+00:00','rebuild.note','info','the host has the cluster''s configuration',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(27,'2026-12-30T11:34:06.092+00:00','join.started','info','the cluster has a new node nuc1: starting corosync',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(28,'2026-12-30T11:34:06.153+00:00','join.progress','info','stopping pve-cluster',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(29,'2026-12-30T11:34:06.313+00:00','join.waits_for_quorum','info','waiting for quorum',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(30,'2026-12-30T11:34:06.742+00:00','join.verified','info','another node confirmed that nuc1 is in the cluster',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(31,'2026-12-30T11:34:07.597+00:00','rebuild.note','info','provd has ended its work on the host',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(32,'2026-12-30T11:34:07.597+00:00','key.removed','info','temporary SSH key removed and verified',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(33,'2026-12-30T11:34:07.629+00:00','host.completed','info','nuc1 is in the cluster',1,'nuc1',1,'joining','ready','');
  INSERT INTO "activity" VALUES(34,'2026-12-30T11:34:07.629+00:00','operation.done','info','rebuild of nuc1 done',1,'nuc1',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(35,'2026-12-30T11:34:09.272+00:00','host.registered','info','nuc2 registered by token environment: 02:00:00:00:01:02, NUC',2,'nuc2',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(36,'2026-12-30T11:34:10.288+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:02',2,'nuc2',2,'registered','pxe_ready','');
  INSERT INTO "activity" VALUES(37,'2026-12-30T11:34:10.323+00:00','host.wake','info','the machine has to boot from the network',2,'nuc2',2,NULL,NULL,'');
  INSERT INTO "activity" VALUES(38,'2026-12-30T11:34:10.323+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',2,'nuc2',2,NULL,NULL,'');
  INSERT INTO "activity" VALUES(39,'2026-12-30T11:34:10.377+00:00','host.broken_off','info','failed: the host boots from its local disk',2,'nuc2',2,'pxe_ready','failed','');
  INSERT INTO "activity" VALUES(40,'2026-12-30T11:34:10.377+00:00','operation.cancelled','warning','rebuild of nuc2 cancelled by token environment',2,'nuc2',2,NULL,NULL,'');
  INSERT INTO "activity" VALUES(41,'2026-12-30T11:34:10.580+00:00','host.registered','info','nuc3 registered by token environment: 02:00:00:00:01:03, NUC',3,'nuc3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(42,'2026-12-30T11:34:10.706+00:00','host.registered','info','nuc4 registered by token environment: 02:00:00:00:01:04, NUC',4,'nuc4',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(43,'2026-12-30T11:34:11.629+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:04',4,'nuc4',3,'registered','pxe_ready','');
  INSERT INTO "activity" VALUES(44,'2026-12-30T11:34:11.672+00:00','host.wake','info','the machine has to boot from the network',4,'nuc4',3,NULL,NULL,'');
  INSERT INTO "activity" VALUES(45,'2026-12-30T11:34:11.672+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',4,'nuc4',3,NULL,NULL,'');
  INSERT INTO "activity" VALUES(46,'2026-12-30T11:34:11.704+00:00','host.protected','info','protected by token environment: it has the photos',1,'nuc1',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(47,'2026-12-30T11:34:12.765+00:00','machine.sighted','info','unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(48,'2026-12-30T11:34:13.589+00:00','access.token_created','info','token valid with the role operate created by root',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(49,'2026-12-30T11:34:15.385+00:00','access.token_created','info','token revoked with the role operate created by root',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(50,'2026-12-30T11:34:16.656+00:00','access.token_revoked','info','token revoked revoked by root',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(51,'2026-12-30T11:34:19.315+00:00','node.seen','info','provd has read the pools of pve1.',NULL,'',NULL,NULL,NULL,'offline:pve1');
  INSERT INTO "activity" VALUES(52,'2026-12-30T11:34:19.357+00:00','node.seen','info','provd has read the pools of pve2.',NULL,'',NULL,NULL,NULL,'offline:pve2');
  INSERT INTO "activity" VALUES(53,'2026-12-30T11:34:19.379+00:00','node.seen','info','provd has read the pools of nuc1.',1,'nuc1',NULL,NULL,NULL,'offline:nuc1');
  INSERT INTO "activity" VALUES(54,'2026-12-30T11:34:20.060+00:00','access.signed_in','info','admin (browser 1) signed in with the role admin from 127.0.0.1 (unknown browser)',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "baselines" VALUES(2,'{}');
  INSERT INTO "baselines" VALUES(3,'{}');
  INSERT INTO "cluster_certificates" VALUES('99:74:2A:AE:B2:0B:B8:9F:9A:3E:CB:E8:C3:B0:55:3F:91:7D:9A:25:64:2B:8D:4B:DF:4B:F0:DF:0D:12:37:93');
  INSERT INTO "cluster_certificates" VALUES('77:D8:3E:3B:3F:78:C2:8C:AF:81:1A:58:C3:43:25:25:D6:96:E6:AF:D3:86:FE:90:9D:35:82:1A:B0:B0:02:13');
  INSERT INTO "cluster_certificates" VALUES('5F:B9:33:2C:30:F3:36:2D:98:38:78:DC:7D:20:A0:E0:34:70:5E:15:2D:FE:9E:3A:6D:DF:23:5E:14:A4:32:BD');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','77:D8:3E:3B:3F:78:C2:8C:AF:81:1A:58:C3:43:25:25:D6:96:E6:AF:D3:86:FE:90:9D:35:82:1A:B0:B0:02:13','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICwVvTYXfLmVUXK621Rh5PQLhXjjv6SdBHxP6/3loN7C"]','2026-12-30T11:34:06.534+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','99:74:2A:AE:B2:0B:B8:9F:9A:3E:CB:E8:C3:B0:55:3F:91:7D:9A:25:64:2B:8D:4B:DF:4B:F0:DF:0D:12:37:93','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICNkp+NKogSLSdQSEVn5q+AIkRxYZCVnF6jagIBmK3it"]','2026-12-30T11:34:06.534+00:00');
  INSERT INTO "cluster_members" VALUES('nuc1','127.77.1.1','5F:B9:33:2C:30:F3:36:2D:98:38:78:DC:7D:20:A0:E0:34:70:5E:15:2D:FE:9E:3A:6D:DF:23:5E:14:A4:32:BD','[]','2026-12-30T11:34:06.534+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["/dev/nvme0n1"], "chosen": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": [], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "chosen_from": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": [], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "boot": "28471c33-4b2b-4fcf-83be-953ebbad84f1"}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "boot": "28471c33-4b2b-4fcf-83be-953ebbad84f1"}, "current": true, "installer_disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 0, "rotational": false, "usb": false, "system": false, "contents": null, "root_pool": []}], "asked": false, "network_entries": [1], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "LVM2_member", "label": "pve", "mount_point": ""}, "bios": false, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "disk_selections" VALUES(2,'{"names": ["/dev/nvme0n1"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "disk_selections" VALUES(3,'{"names": ["/dev/nvme0n1"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "duties" VALUES('threads','','2026-12-30T11:33:59.018+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2026-12-30T11:33:59.018+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2026-12-30T11:33:59.016+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2026-12-30T11:33:59.018+00:00','2026-12-30T11:33:59.073+00:00','2026-12-30T11:33:59.073+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2026-12-30T11:33:59.016+00:00','2026-12-30T11:34:09.361+00:00','2026-12-30T11:34:09.361+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2026-12-30T11:33:59.018+00:00','2026-12-30T11:34:10.520+00:00','2026-12-30T11:34:10.520+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('hardware','','2026-12-30T11:34:18.099+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('updates','nuc1','2026-12-30T11:34:18.097+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('snapshots','nuc1','2026-12-30T11:34:18.099+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('forecast','','2026-12-30T11:34:18.099+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2026-12-30T11:33:59.019+00:00','2026-12-30T11:34:08.675+00:00','2026-12-30T11:34:08.675+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve1','2026-12-30T11:34:18.098+00:00','2026-12-30T11:34:19.066+00:00','2026-12-30T11:34:19.066+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('pools','pve2','2026-12-30T11:34:18.098+00:00','2026-12-30T11:34:19.065+00:00','2026-12-30T11:34:19.065+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('pools','nuc1','2026-12-30T11:34:18.098+00:00','2026-12-30T11:34:19.067+00:00','2026-12-30T11:34:19.067+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2026-12-30T11:33:59.002+00:00','2026-12-30T11:34:20.806+00:00','2026-12-30T11:34:20.806+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2026-12-30T11:33:59.018+00:00','2026-12-30T11:34:20.868+00:00','2026-12-30T11:34:20.868+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2026-12-30T11:33:59.018+00:00','2026-12-30T11:34:20.918+00:00','2026-12-30T11:34:20.918+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2026-12-30T11:33:59.019+00:00','2026-12-30T11:34:20.917+00:00','2026-12-30T11:34:20.917+00:00',NULL,0,'');
  INSERT INTO "hardware" VALUES(1,'2026-12-30T11:34:03.679+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false, "bios": null}');
  INSERT INTO "hardware_history" VALUES(1,1,'2026-12-30T11:34:03.679+00:00','2026-12-30T11:34:03.679+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false, "bios": null}');
  INSERT INTO "hosts" VALUES(1,'nuc1','02:00:00:00:01:01','nuc','{}','ready','2026-12-30T11:34:07.629+00:00','2026-12-30T11:34:00.497+00:00','127.77.1.1','9f1c2b00-5d3a-4c86-9be1-020000000101','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBOP8laA7Gc7Cpjban+L9nWI5Ectt0Esn6pnHEkRvPblwye5u+KzajWCSLrsil5vFBMAFrOXvd+7GhxZ/YZkLegU=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIG0qFOsQASXXviOHCctWZia0Lw/SF/EOuLjPhbR1BL/s", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQCxMKED8Ut2rUEGiOdoE77MffPLKHqyN/eLxCkczRKSpRRICDMNndvt+y/B1KGFNZ2pTsfl9TRDQUjEGIByO+2ClFPqv1nEG6vohMC+YtKLHYE6MNSOB12/wlDTg6v8swqC9RBvmT8PaEuBRGuM1S5JlJ9vX4mUid2KP2I5xPCNfw=="]',32256,NULL,'it has the photos',NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'nuc2','02:00:00:00:01:02','nuc','{}','failed','2026-12-30T11:34:10.377+00:00','2026-12-30T11:34:09.272+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "hosts" VALUES(3,'nuc3','02:00:00:00:01:03','nuc','{"address": {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.53"}, "filesystem": "zfs", "raid": "raid1", "disks": ["/dev/sda", "/dev/sdb"], "timezone": "Europe/Vienna", "keyboard": "de", "country": "at", "mailto": "root@example.org", "domain": "example.org", "discovery": "boot-server", "local_boot": "sanboot", "loader": "ipxe.efi", "links": ["198.51.100.13"], "nodeid": 1, "profile": {"packages": ["htop"]}}','registered','2026-12-30T11:34:10.580+00:00','2026-12-30T11:34:10.580+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "hosts" VALUES(4,'nuc4','02:00:00:00:01:04','nuc','{}','pxe_ready','2026-12-30T11:34:11.629+00:00','2026-12-30T11:34:10.706+00:00',NULL,NULL,'[]',NULL,'2026-12-30T12:19:11.629+00:00','',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 0, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}]}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000102"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(3,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(4,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-30T11:33:59.225+00:00',1);
  INSERT INTO "installer_logs" VALUES(1,'==> auto_installer.log <==
  INFO: Starting auto installer
  INFO: Calling low-level installer
  INFO: progress   2.0 % - create partitions
  INFO: progress  50.0 % - configuring base system
  INFO: Installation done.');
  INSERT INTO "locks" VALUES('host/4',3,'2026-12-30T11:34:11.629+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-30T11:34:00.490+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-30T11:34:00.397+00:00',0);
  INSERT INTO "member_machines" VALUES('nuc1','lab','["127.77.1.1"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": []}','2026-12-30T11:34:09.245+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:01');
  INSERT INTO "node_history" VALUES('nuc1','2026-12-30T11:34:07.987+00:00','2026-12-30T11:34:07.987+00:00','online');
  INSERT INTO "node_history" VALUES('pve1','2026-12-30T11:34:02.295+00:00','2026-12-30T11:34:07.987+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2026-12-30T11:34:02.295+00:00','2026-12-30T11:34:07.987+00:00','online');
  INSERT INTO "node_readings" VALUES('nuc1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": "2026-12-30T11:34:19.379000+00:00", "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": "2026-12-30T11:34:19.316000+00:00", "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": "2026-12-30T11:34:19.358000+00:00", "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "9.1.4", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'nuc1','rebuild','token environment','2026-12-30T11:34:01.188+00:00','done','','2026-12-30T11:34:07.629+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIK8OPxuu0fZcB/OAukYAbqW9uDpdJPxerezim3jKZeqw provd-operation-1',NULL,NULL,'2026-12-30T11:34:01.685+00:00',NULL,1,'02:00:00:00:01:01',1,'[]','[]','',0,'done');
  INSERT INTO "operations" VALUES(2,2,'nuc2','rebuild','token environment','2026-12-30T11:34:10.288+00:00','cancelled','cancelled by token environment','2026-12-30T11:34:10.377+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICqxAWbYFARumBfbNVFzgp7WCv1JfxoDcKPAdd7N2GLk provd-operation-2',NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,'cancelled');
  INSERT INTO "operations" VALUES(3,4,'nuc4','rebuild','token environment','2026-12-30T11:34:11.629+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMWYVLzVX8T8tKwOIrMgz9ACRmPeydxaPsXGnh0fC8If provd-operation-3',X'A1C3D060C777DC802AE72E470BCF4B645BE6E71F663CD7CAD411CA4C57173C62890B36A81EDB012B6B79220CE8B94C2ED22220D81234DC819D48C2259F37A2F02A69AD2D24A7A645',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "profile_steps" VALUES(1,'data disks','first_boot','done','no change needed');
  INSERT INTO "proven_images" VALUES('90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',1,0);
  INSERT INTO "recovery" VALUES(1,'DA803FF7E02B046A',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sessions" VALUES(1,X'53A40BFC289306EE03739B90DA2F719ACAFA25A1079F10CD54ADF6CDA8EA2929','','admin','127.0.0.1','unknown browser','2026-12-30T11:34:20.056+00:00','2026-12-30T11:34:20.056+00:00',NULL);
  INSERT INTO "sightings" VALUES('02:00:00:00:01:09','127.0.0.1','requested an iPXE script','2026-12-30T11:34:11.747+00:00','2026-12-30T11:34:11.747+00:00',1,'',0,'');
  INSERT INTO "sign_in_links" VALUES(X'1B498277A35F913FB5B2FD0D58214D39F1A41FC7538587B2439E1615DA0D082C','2026-12-30T11:33:59.031+00:00','2026-12-31T11:33:59.031+00:00',NULL,'','admin');
  INSERT INTO "sign_in_links" VALUES(X'29BF45A82B42190969DC7CCCF2B304593E95AFA844E6717EF495D835DBF4E1E7','2026-12-30T11:34:18.052+00:00','2026-12-30T11:49:18.052+00:00','2026-12-30T11:34:20.056+00:00','','admin');
  INSERT INTO "sign_in_links" VALUES(X'9DAA89A63E79766FB3FF39414A18BBF1227FA9E645C9ED6E9CEA8C9FCCDC27E0','2026-12-30T11:34:19.707+00:00','2026-12-30T11:49:19.707+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,20,'adapt_address','Give it the node''s address','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,21,'adapt_cards','Name its network cards','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,19,'adapt_clock','Set its clock','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,22,'adapt_name','Give it the node''s name','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,18,'adapt_ssh','Set up SSH','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,57,'await_internet','Finish what needs the internet','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'back_up_guests','Shut down and back up the guests that stay','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,13,'boot','Boot from the network','pxe_ready',1,'2026-12-30T11:34:01.188+00:00','2026-12-30T11:34:01.311+00:00','done','',6,0);
  INSERT INTO "steps" VALUES(1,50,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,56,'check_restart','Check whether it needs a restart','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,43,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,25,'confirm','Verify the machine''s identity','first_boot',1,'2026-12-30T11:34:03.977+00:00','2026-12-30T11:34:03.989+00:00','done','',21,0);
  INSERT INTO "steps" VALUES(1,39,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,31,'data_disks','Import its data disks','first_boot',1,'2026-12-30T11:34:04.014+00:00','2026-12-30T11:34:04.300+00:00','done','data disks: no change needed',21,0);
  INSERT INTO "steps" VALUES(1,49,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,38,'finish_join','Clean up after the join','joining',1,'2026-12-30T11:34:06.918+00:00','2026-12-30T11:34:07.225+00:00','done','',30,0);
  INSERT INTO "steps" VALUES(1,42,'finish_profile','Finish the profile','joining',1,'2026-12-30T11:34:07.225+00:00','2026-12-30T11:34:07.238+00:00','done','its profile has none',30,0);
  INSERT INTO "steps" VALUES(1,16,'install','Install the system','installing',1,'2026-12-30T11:34:01.733+00:00','2026-12-30T11:34:02.621+00:00','done','',15,0);
  INSERT INTO "steps" VALUES(1,36,'join','Join the cluster','joining',1,'2026-12-30T11:34:05.401+00:00','2026-12-30T11:34:06.753+00:00','done','',24,0);
  INSERT INTO "steps" VALUES(1,11,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'leave_ha','Take the guests that cannot migrate from HA','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,14,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,23,'log_in','Log in over SSH','first_boot',1,'2026-12-30T11:34:03.714+00:00','2026-12-30T11:34:03.977+00:00','done','',21,0);
  INSERT INTO "steps" VALUES(1,24,'look_for_internet','Check whether it reaches the internet','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,33,'match_versions','Update it to the cluster''s versions','first_boot',1,'2026-12-30T11:34:04.314+00:00','2026-12-30T11:34:04.623+00:00','done','it is not behind the other nodes',23,0);
  INSERT INTO "steps" VALUES(1,4,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,30,'network','Set up the network','first_boot',1,'2026-12-30T11:34:03.989+00:00','2026-12-30T11:34:04.014+00:00','done','its profile has none',21,0);
  INSERT INTO "steps" VALUES(1,55,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,26,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,32,'profile','Apply the profile','first_boot',1,'2026-12-30T11:34:04.300+00:00','2026-12-30T11:34:04.314+00:00','done','its profile has none',23,0);
  INSERT INTO "steps" VALUES(1,8,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,45,'remove_key','Remove the temporary SSH key','joining',1,'2026-12-30T11:34:07.238+00:00','2026-12-30T11:34:07.607+00:00','done','',30,0);
  INSERT INTO "steps" VALUES(1,34,'restart','Restart if a package or setting needs it','first_boot',1,'2026-12-30T11:34:04.623+00:00','2026-12-30T11:34:05.281+00:00','done','',23,0);
  INSERT INTO "steps" VALUES(1,12,'restart_only_node','Restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,28,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,54,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,29,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,27,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,41,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,48,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,52,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,51,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'save_cluster','Save and verify the cluster''s configuration','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,37,'sdn','Apply the cluster''s SDN','joining',1,'2026-12-30T11:34:06.753+00:00','2026-12-30T11:34:06.918+00:00','done','the cluster has none',30,0);
  INSERT INTO "steps" VALUES(1,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,40,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,44,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,15,'start_installer','Start the installer','pxe_booted',1,'2026-12-30T11:34:01.311+00:00','2026-12-30T11:34:01.733+00:00','done','',9,0);
  INSERT INTO "steps" VALUES(1,3,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,46,'start_network_servers','Start its router and name server','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,47,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,17,'start_system','Restart into the new system','installed',1,'2026-12-30T11:34:02.621+00:00','2026-12-30T11:34:03.714+00:00','done','',20,0);
  INSERT INTO "steps" VALUES(1,7,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'take_over','Take over the installed system','take_over',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,53,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,35,'wait_to_join','Wait until the cluster is ready','first_boot',1,'2026-12-30T11:34:05.281+00:00','2026-12-30T11:34:05.401+00:00','done','',23,0);
  INSERT INTO "steps" VALUES(2,20,'adapt_address','Give it the node''s address','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,21,'adapt_cards','Name its network cards','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,19,'adapt_clock','Set its clock','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,22,'adapt_name','Give it the node''s name','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,18,'adapt_ssh','Set up SSH','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,57,'await_internet','Finish what needs the internet','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,5,'back_up_guests','Shut down and back up the guests that stay','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,13,'boot','Boot from the network','pxe_ready',1,'2026-12-30T11:34:10.288+00:00','2026-12-30T11:34:10.354+00:00','cancelled','cancelled by token environment',36,0);
  INSERT INTO "steps" VALUES(2,50,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,56,'check_restart','Check whether it needs a restart','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,43,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,25,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,39,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,31,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,49,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,38,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,42,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,16,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,36,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,11,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,2,'leave_ha','Take the guests that cannot migrate from HA','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,14,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,23,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,24,'look_for_internet','Check whether it reaches the internet','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,33,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,4,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,30,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,55,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,26,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,32,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,8,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,45,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,1);
  INSERT INTO "steps" VALUES(2,34,'restart','Restart if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,12,'restart_only_node','Restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,28,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,54,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,29,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,27,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,41,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,48,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,52,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,51,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,9,'save_cluster','Save and verify the cluster''s configuration','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,37,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,40,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,44,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,15,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,3,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,46,'start_network_servers','Start its router and name server','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,47,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,17,'start_system','Restart into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,7,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,10,'take_over','Take over the installed system','take_over',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,53,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,35,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,20,'adapt_address','Give it the node''s address','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,21,'adapt_cards','Name its network cards','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,19,'adapt_clock','Set its clock','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,22,'adapt_name','Give it the node''s name','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,18,'adapt_ssh','Set up SSH','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,57,'await_internet','Finish what needs the internet','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,5,'back_up_guests','Shut down and back up the guests that stay','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,13,'boot','Boot from the network','pxe_ready',1,'2026-12-30T11:34:11.629+00:00',NULL,NULL,'',43,0);
  INSERT INTO "steps" VALUES(3,50,'bring_back_guests','Bring back the guests that have stayed','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,56,'check_restart','Check whether it needs a restart','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,43,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,25,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,39,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,31,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,49,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,38,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,42,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,16,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,36,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,11,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,2,'leave_ha','Take the guests that cannot migrate from HA','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,14,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,23,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,24,'look_for_internet','Check whether it reaches the internet','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,33,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,4,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,30,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,55,'plan_downloads','Plan the postponed downloads','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,26,'postpone_clients','Check what needs its guests','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,32,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,8,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,45,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,34,'restart','Restart if a package or setting needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,12,'restart_only_node','Restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,28,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,54,'restore_guests','Check and restore its guests','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,29,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,27,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,41,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,48,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,52,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,51,'return_to_ha','Give its guests back to HA','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,9,'save_cluster','Save and verify the cluster''s configuration','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,37,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,40,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,44,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,15,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,3,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,46,'start_network_servers','Start its router and name server','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,47,'start_servers','Start its other servers','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,17,'start_system','Restart into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,7,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,6,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,10,'take_over','Take over the installed system','take_over',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,53,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,35,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'37A93A1E5B87FDF7429D4B8883F7230873ED2B246EB2FFED596310F74FC22329','2026-12-30T11:33:58.855+00:00','2026-12-30T11:33:59.071+00:00',NULL,'admin',NULL);
  INSERT INTO "tokens" VALUES(2,'valid',X'6A17D5652E3A4F37F0F199D5AFCC379F02AB141EA0F049FE22B38849AE792EFE','2026-12-30T11:34:13.589+00:00',NULL,NULL,'operate',NULL);
  INSERT INTO "tokens" VALUES(3,'revoked',X'3378EB908804F163BD4A437FD5DC17E276440102D1EA49DA84CA45B9732393D5','2026-12-30T11:34:15.385+00:00',NULL,'2026-12-30T11:34:16.656+00:00','operate',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',3);
  INSERT INTO "sqlite_sequence" VALUES('sessions',1);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',3);
  INSERT INTO "sqlite_sequence" VALUES('activity',54);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',4);
