at: 1798248761
members:
- pve1
- pve2
- nuc1
guests: {}
maintenance: []
access:
  valid: provd_ScnmwvItkOqsHvvZKYI7ML9leaPKFOtt3U9MqBI7S2w
  revoked: provd_jdYgo1yr0LgAOsHOXYTvgluvXktNpFpCOmdeDoTj4do
  link: YjrCbENgg9zpq51kPb0q9q-Mh6Uxxz5Wic8dNBCXnrc
  cookie: provd_session=TYEYyenDF1HUB7P718JS48J_B0JLwGFuIxDUrhifSTs
lists:
  hosts:
    hosts:
    - id: 1
      hostname: nuc1
      mac: 02:00:00:00:01:01
      server_type: nuc
      options: {}
      state: ready
      state_since: '2026-12-26T01:32:16.904Z'
      registered_at: '2026-12-26T01:32:09.331Z'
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
      usual: null
      builds:
      - id: 1
        kind: rebuild
        outcome: done
        started_at: '2026-12-26T01:32:10.147Z'
        finished_at: '2026-12-26T01:32:16.904Z'
    - id: 2
      hostname: nuc2
      mac: 02:00:00:00:01:02
      server_type: nuc
      options: {}
      state: failed
      state_since: '2026-12-26T01:32:19.000Z'
      registered_at: '2026-12-26T01:32:18.230Z'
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
      usual: null
      builds:
      - id: 2
        kind: rebuild
        outcome: cancelled
        started_at: '2026-12-26T01:32:18.920Z'
        finished_at: '2026-12-26T01:32:19.000Z'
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
      state_since: '2026-12-26T01:32:19.274Z'
      registered_at: '2026-12-26T01:32:19.274Z'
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
      usual: null
      builds: []
    - id: 4
      hostname: nuc4
      mac: 02:00:00:00:01:04
      server_type: nuc
      options: {}
      state: pxe_ready
      state_since: '2026-12-26T01:32:20.041Z'
      registered_at: '2026-12-26T01:32:19.454Z'
      ip: null
      hardware_id: null
      memory_mib: null
      inventory_pending: false
      retry_until: null
      protected: null
      armed_until: '2026-12-26T02:17:20.041Z'
      operation_id: 3
      expected: the machine to boot from the network and fetch its boot script
      expected_by: '2026-12-26T02:02:40.752Z'
      attention: null
      usual:
        samples: 1
        state_seconds: 0.155
        before_seconds: 0
        total_seconds: 6.757
      builds:
      - id: 3
        kind: rebuild
        outcome: null
        started_at: '2026-12-26T01:32:20.041Z'
        finished_at: null
    next: null
  operations:
    operations:
    - id: 3
      host_id: 4
      hostname: nuc4
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-26T01:32:20.041Z'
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
      started_at: '2026-12-26T01:32:18.920Z'
      active: false
      paused: null
      outcome: cancelled
      detail: cancelled by token environment
      cause: cancelled by token environment
      evidence: []
      advice: []
      finished_at: '2026-12-26T01:32:19.000Z'
    - id: 1
      host_id: 1
      hostname: nuc1
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-26T01:32:10.147Z'
      active: false
      paused: null
      outcome: done
      detail: ''
      cause: ''
      evidence: []
      advice: []
      finished_at: '2026-12-26T01:32:16.904Z'
  activity?limit=1000:
    activity:
    - id: 52
      at: '2026-12-26T01:32:39.860Z'
      event: access.signed_in
      level: info
      message: admin (browser 1) signed in with the role admin from 127.0.0.1 (unknown browser)
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 51
      at: '2026-12-26T01:32:32.732Z'
      event: access.token_revoked
      level: info
      message: token revoked revoked by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 50
      at: '2026-12-26T01:32:29.499Z'
      event: access.token_created
      level: info
      message: token revoked with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 49
      at: '2026-12-26T01:32:24.702Z'
      event: access.token_created
      level: info
      message: token valid with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 48
      at: '2026-12-26T01:32:21.130Z'
      event: machine.sighted
      level: info
      message: 'unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script'
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 47
      at: '2026-12-26T01:32:20.081Z'
      event: host.protected
      level: info
      message: 'protected by token environment: it has the photos'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 46
      at: '2026-12-26T01:32:20.059Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 45
      at: '2026-12-26T01:32:20.059Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 44
      at: '2026-12-26T01:32:20.041Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:04'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: registered
      after: pxe_ready
    - id: 43
      at: '2026-12-26T01:32:19.454Z'
      event: host.registered
      level: info
      message: 'nuc4 registered by token environment: 02:00:00:00:01:04, NUC'
      host_id: 4
      hostname: nuc4
      operation_id: null
      before: null
      after: null
    - id: 42
      at: '2026-12-26T01:32:19.274Z'
      event: host.registered
      level: info
      message: 'nuc3 registered by token environment: 02:00:00:00:01:03, NUC'
      host_id: 3
      hostname: nuc3
      operation_id: null
      before: null
      after: null
    - id: 41
      at: '2026-12-26T01:32:19.000Z'
      event: operation.cancelled
      level: warning
      message: rebuild of nuc2 cancelled by token environment
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 40
      at: '2026-12-26T01:32:19.000Z'
      event: host.broken_off
      level: info
      message: 'failed: the host boots from its local disk'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: pxe_ready
      after: failed
    - id: 39
      at: '2026-12-26T01:32:18.959Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 38
      at: '2026-12-26T01:32:18.959Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 37
      at: '2026-12-26T01:32:18.920Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:02'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: registered
      after: pxe_ready
    - id: 36
      at: '2026-12-26T01:32:18.230Z'
      event: host.registered
      level: info
      message: 'nuc2 registered by token environment: 02:00:00:00:01:02, NUC'
      host_id: 2
      hostname: nuc2
      operation_id: null
      before: null
      after: null
    - id: 35
      at: '2026-12-26T01:32:16.904Z'
      event: operation.done
      level: info
      message: rebuild of nuc1 done
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 34
      at: '2026-12-26T01:32:16.904Z'
      event: host.completed
      level: info
      message: nuc1 is a member of the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: joining
      after: ready
    - id: 33
      at: '2026-12-26T01:32:16.851Z'
      event: key.removed
      level: info
      message: temporary SSH key removed and verified
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 32
      at: '2026-12-26T01:32:16.851Z'
      event: rebuild.note
      level: info
      message: provd has ended its work on the host
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 31
      at: '2026-12-26T01:32:15.930Z'
      event: join.verified
      level: info
      message: an existing member confirmed nuc1 as a member
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 30
      at: '2026-12-26T01:32:15.535Z'
      event: join.progress
      level: info
      message: merge authorized SSH keys
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 29
      at: '2026-12-26T01:32:15.403Z'
      event: join.waits_for_quorum
      level: info
      message: waiting for quorum
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 28
      at: '2026-12-26T01:32:15.257Z'
      event: join.progress
      level: info
      message: stopping pve-cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 27
      at: '2026-12-26T01:32:15.180Z'
      event: join.started
      level: info
      message: 'the cluster has a new member nuc1: starting corosync'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 26
      at: '2026-12-26T01:32:15.180Z'
      event: rebuild.note
      level: info
      message: the host has the cluster's configuration
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 25
      at: '2026-12-26T01:32:15.014Z'
      event: join.progress
      level: info
      message: adding nuc1 to the cluster with 127.77.1.1 on link 0
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 24
      at: '2026-12-26T01:32:14.240Z'
      event: host.join_started
      level: info
      message: joining the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: first_boot
      after: joining
    - id: 23
      at: '2026-12-26T01:32:13.850Z'
      event: profile.applied
      level: info
      message: 'data disks: no change needed'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 22
      at: '2026-12-26T01:32:13.603Z'
      event: profile.started
      level: info
      message: 'setting up: data disks'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 21
      at: '2026-12-26T01:32:13.263Z'
      event: host.phoned_home
      level: info
      message: the new system reported from 127.77.1.1
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installed
      after: first_boot
    - id: 20
      at: '2026-12-26T01:32:11.934Z'
      event: host.install_reported
      level: info
      message: installed as nuc1.home.arpa; 3 SSH host keys pinned
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installing
      after: installed
    - id: 19
      at: '2026-12-26T01:32:11.835Z'
      event: installer.progress
      level: info
      message: 'installer at 100%: done'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 18
      at: '2026-12-26T01:32:11.384Z'
      event: installer.progress
      level: info
      message: 'installer at 50%: configuring base system'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 17
      at: '2026-12-26T01:32:11.256Z'
      event: installer.progress
      level: info
      message: 'installer at 2%: create partitions'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 16
      at: '2026-12-26T01:32:11.139Z'
      event: boot.first_boot_script
      level: info
      message: the installer fetched the first-boot script
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 15
      at: '2026-12-26T01:32:10.998Z'
      event: host.answer_sent
      level: info
      message: 'answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_booted
      after: installing
    - id: 14
      at: '2026-12-26T01:32:10.810Z'
      event: boot.initrd
      level: info
      message: 'downloaded proxmox.iso: 72 KiB in 0.004 s'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 13
      at: '2026-12-26T01:32:10.679Z'
      event: disks.selected
      level: info
      message: 'the installer will erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 12
      at: '2026-12-26T01:32:10.679Z'
      event: host.inspected
      level: info
      message: 'inspected NUC13ANHi5, serial G6AN000101 / BTAN000101, UUID 9f1c2b00-5d3a-4c86-9be1-020000000101; 31.5 GiB of memory; network cards: 02:00:00:00:01:01 (link), 12:00:00:00:01:01 (no link); disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 11
      at: '2026-12-26T01:32:10.528Z'
      event: boot.live_system
      level: info
      message: 'downloaded the live system: 38.9 KiB'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 10
      at: '2026-12-26T01:32:10.481Z'
      event: boot.kernel
      level: info
      message: 'downloaded the installer kernel: 791 bytes'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 9
      at: '2026-12-26T01:32:10.302Z'
      event: host.script_fetched
      level: info
      message: '127.0.0.1 fetched its boot script: installer'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_ready
      after: pxe_booted
    - id: 8
      at: '2026-12-26T01:32:10.208Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 7
      at: '2026-12-26T01:32:10.208Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 6
      at: '2026-12-26T01:32:10.147Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:01'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: registered
      after: pxe_ready
    - id: 5
      at: '2026-12-26T01:32:09.331Z'
      event: host.registered
      level: info
      message: 'nuc1 registered by token environment: 02:00:00:00:01:01, NUC'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 4
      at: '2026-12-26T01:32:08.737Z'
      event: cluster.host_key_pinned
      level: info
      message: pinned the host key SHA256:N2P4M1YrH1bhr/Q1XRA5utZJqDI5xfRZRqmTpl8DOnM of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 3
      at: '2026-12-26T01:32:08.736Z'
      event: cluster.host_key_pinned
      level: info
      message: pinned the host key SHA256:MBpSy4OiShqLXOQFbCIRFHI1hjOCTjO0BTl432nzqRw of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 2
      at: '2026-12-26T01:32:08.198Z'
      event: image.imported
      level: info
      message: token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 1
      at: '2026-12-26T01:32:07.569Z'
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
      first_seen: '2026-12-26T01:32:20.109Z'
      last_seen: '2026-12-26T01:32:20.109Z'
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
      imported_at: '2026-12-26T01:32:08.198Z'
      is_default: true
      memory_needed_mib: 8192
    tools: []
    problems: []
  images/uploads:
    uploads:
    - id: 07d282e43c220b42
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
  INSERT INTO "activity" VALUES(1,'2026-12-26T01:32:07.569+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-26T01:32:08.198+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-26T01:32:08.736+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:MBpSy4OiShqLXOQFbCIRFHI1hjOCTjO0BTl432nzqRw of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-26T01:32:08.737+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:N2P4M1YrH1bhr/Q1XRA5utZJqDI5xfRZRqmTpl8DOnM of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-26T01:32:09.331+00:00','host.registered','info','nuc1 registered by token environment: 02:00:00:00:01:01, NUC',1,'nuc1',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-26T01:32:10.147+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:01',1,'nuc1',1,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(7,'2026-12-26T01:32:10.208+00:00','host.wake','info','the machine has to boot from the network',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-26T01:32:10.208+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-26T01:32:10.302+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'nuc1',1,'pxe_ready','pxe_booted');
  INSERT INTO "activity" VALUES(10,'2026-12-26T01:32:10.481+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-26T01:32:10.528+00:00','boot.live_system','info','downloaded the live system: 38.9 KiB',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(12,'2026-12-26T01:32:10.679+00:00','host.inspected','info','inspected NUC13ANHi5, serial G6AN000101 / BTAN000101, UUID 9f1c2b00-5d3a-4c86-9be1-020000000101; 31.5 GiB of memory; network cards: 02:00:00:00:01:01 (link), 12:00:00:00:01:01 (no link); disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-26T01:32:10.679+00:00','disks.selected','info','the installer will erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(14,'2026-12-26T01:32:10.810+00:00','boot.initrd','info','downloaded proxmox.iso: 72 KiB in 0.004 s',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-26T01:32:10.998+00:00','host.answer_sent','info','answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'nuc1',1,'pxe_booted','installing');
  INSERT INTO "activity" VALUES(16,'2026-12-26T01:32:11.139+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(17,'2026-12-26T01:32:11.256+00:00','installer.progress','info','installer at 2%: create partitions',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(18,'2026-12-26T01:32:11.384+00:00','installer.progress','info','installer at 50%: configuring base system',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(19,'2026-12-26T01:32:11.835+00:00','installer.progress','info','installer at 100%: done',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(20,'2026-12-26T01:32:11.934+00:00','host.install_reported','info','installed as nuc1.home.arpa; 3 SSH host keys pinned',1,'nuc1',1,'installing','installed');
  INSERT INTO "activity" VALUES(21,'2026-12-26T01:32:13.263+00:00','host.phoned_home','info','the new system reported from 127.77.1.1',1,'nuc1',1,'installed','first_boot');
  INSERT INTO "activity" VALUES(22,'2026-12-26T01:32:13.603+00:00','profile.started','info','setting up: data disks',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(23,'2026-12-26T01:32:13.850+00:00','profile.applied','info','data disks: no change needed',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(24,'2026-12-26T01:32:14.240+00:00','host.join_started','info','joining the cluster',1,'nuc1',1,'first_boot','joining');
  INSERT INTO "activity" VALUES(25,'2026-12-26T01:32:15.014+00:00','join.progress','info','adding nuc1 to the cluster with 127.77.1.1 on link 0',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(26,'2026-12-26T01:32:15.180+00:00','rebuild.note','info','the host has the cluster''s configuration',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(27,'2026-12-26T01:32:15.180+00:00','join.started','info','the cluster has a new member nuc1: starting corosync',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(28,'2026-12-26T01:32:15.257+00:00','join.progress','info','stopping pve-cluster',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(29,'2026-12-26T01:32:15.403+00:00','join.waits_for_quorum','info','waiting for quorum',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(30,'2026-12-26T01:32:15.535+00:00','join.progress','info','merge authorized SSH keys',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(31,'2026-12-26T01:32:15.930+00:00','join.verified','info','an existing member confirmed nuc1 as a member',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(32,'2026-12-26T01:32:16.851+00:00','rebuild.note','info','provd has ended its work on the host',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(33,'2026-12-26T01:32:16.851+00:00','key.removed','info','temporary SSH key removed and verified',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(34,'2026-12-26T01:32:16.904+00:00','host.completed','info','nuc1 is a member of the cluster',1,'nuc1',1,'joining','ready');
  INSERT INTO "activity" VALUES(35,'2026-12-26T01:32:16.904+00:00','operation.done','info','rebuild of nuc1 done',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(36,'2026-12-26T01:32:18.230+00:00','host.registered','info','nuc2 registered by token environment: 02:00:00:00:01:02, NUC',2,'nuc2',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(37,'2026-12-26T01:32:18.920+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:02',2,'nuc2',2,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(38,'2026-12-26T01:32:18.959+00:00','host.wake','info','the machine has to boot from the network',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(39,'2026-12-26T01:32:18.959+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(40,'2026-12-26T01:32:19.000+00:00','host.broken_off','info','failed: the host boots from its local disk',2,'nuc2',2,'pxe_ready','failed');
  INSERT INTO "activity" VALUES(41,'2026-12-26T01:32:19.000+00:00','operation.cancelled','warning','rebuild of nuc2 cancelled by token environment',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(42,'2026-12-26T01:32:19.274+00:00','host.registered','info','nuc3 registered by token environment: 02:00:00:00:01:03, NUC',3,'nuc3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(43,'2026-12-26T01:32:19.454+00:00','host.registered','info','nuc4 registered by token environment: 02:00:00:00:01:04, NUC',4,'nuc4',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(44,'2026-12-26T01:32:20.041+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:04',4,'nuc4',3,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(45,'2026-12-26T01:32:20.059+00:00','host.wake','info','the machine has to boot from the network',4,'nuc4',3,NULL,NULL);
  INSERT INTO "activity" VALUES(46,'2026-12-26T01:32:20.059+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',4,'nuc4',3,NULL,NULL);
  INSERT INTO "activity" VALUES(47,'2026-12-26T01:32:20.081+00:00','host.protected','info','protected by token environment: it has the photos',1,'nuc1',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(48,'2026-12-26T01:32:21.130+00:00','machine.sighted','info','unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(49,'2026-12-26T01:32:24.702+00:00','access.token_created','info','token valid with the role operate created by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(50,'2026-12-26T01:32:29.499+00:00','access.token_created','info','token revoked with the role operate created by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(51,'2026-12-26T01:32:32.732+00:00','access.token_revoked','info','token revoked revoked by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(52,'2026-12-26T01:32:39.860+00:00','access.signed_in','info','admin (browser 1) signed in with the role admin from 127.0.0.1 (unknown browser)',NULL,'',NULL,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','1A:1A:AD:64:5C:8F:83:DB:7B:1F:AB:BC:93:1E:D3:56:95:2E:5E:2D:67:8F:E8:BF:78:FB:46:DE:08:71:D5:9C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAy2g1+eS+B8ahr/Q1WLe/b/9JwrZEGyczAmrn6UmT3g"]','2026-12-26T01:32:15.764+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','FF:24:35:ED:1D:C5:6D:15:60:F9:62:9D:3B:70:6F:42:21:D2:4E:57:37:C3:85:7E:CC:B6:91:4D:8C:45:C4:AF','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBdNbxsQzoiuXG/clDz1V2mV4uCy3Tkfv1YpGDCmL8Hq"]','2026-12-26T01:32:15.764+00:00');
  INSERT INTO "cluster_members" VALUES('nuc1','127.77.1.1','BA:41:D7:CC:46:3F:E8:F3:A1:53:55:C3:B2:C9:6A:8C:9D:9C:A3:14:2B:76:94:61:E5:01:42:36:AF:C7:49:B6','[]','2026-12-26T01:32:15.764+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["/dev/nvme0n1"], "chosen": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": [], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": []}], "chosen_from": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": [], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": []}], "boot": "24ab7b7f-0dd2-4281-9394-9cb20502d767"}, "expects_list": true, "only_blank": false, "seen": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": []}], "boot": "24ab7b7f-0dd2-4281-9394-9cb20502d767"}, "current": true, "installer_disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 0, "rotational": false, "usb": false, "system": false, "contents": null}], "asked": false, "network_entries": [1]}');
  INSERT INTO "disk_selections" VALUES(2,'{"names": ["/dev/nvme0n1"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": []}');
  INSERT INTO "disk_selections" VALUES(3,'{"names": ["/dev/nvme0n1"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": []}');
  INSERT INTO "hardware" VALUES(1,'2026-12-26T01:32:13.263+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false}');
  INSERT INTO "hardware_history" VALUES(1,1,'2026-12-26T01:32:13.263+00:00','2026-12-26T01:32:13.263+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false}');
  INSERT INTO "hosts" VALUES(1,'nuc1','02:00:00:00:01:01','nuc','{}','ready','2026-12-26T01:32:16.904+00:00','2026-12-26T01:32:09.331+00:00','127.77.1.1','9f1c2b00-5d3a-4c86-9be1-020000000101','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBENdS7GgZr4YptMgCVP4UIhlN3h5Jdb08eHduBfWRnAt79XPXQuCFSQ60tWLSqnhlOsvdmb+loqnD7UPY2hVkK8=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDmW2ndyKixmhsKw/m6YolU5b8mlvr40kY5cvpDI5sts", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQDSXM68l7An87SWROWMqM55dY73l6cvZNX0eKEkTIG23ZmZa11E7F/5iVfYs9TuOaOoIvZlT4Hp0BaO/LenXiJWBUtooO44GaBNCRSTF+8ZALVwL03c8fFlwOB51nib//cNgildm1UTh6/veheKInLsyQn+LCvftFZHkU2MGLFSJQ=="]',32256,NULL,'it has the photos',NULL);
  INSERT INTO "hosts" VALUES(2,'nuc2','02:00:00:00:01:02','nuc','{}','failed','2026-12-26T01:32:19.000+00:00','2026-12-26T01:32:18.230+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "hosts" VALUES(3,'nuc3','02:00:00:00:01:03','nuc','{"address": {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.53"}, "filesystem": "zfs", "raid": "raid1", "disks": ["/dev/sda", "/dev/sdb"], "timezone": "Europe/Vienna", "keyboard": "de", "country": "at", "mailto": "root@example.org", "domain": "example.org", "discovery": "boot-server", "local_boot": "sanboot", "loader": "ipxe.efi", "links": ["198.51.100.13"], "nodeid": 1, "profile": {"packages": ["htop"]}}','registered','2026-12-26T01:32:19.274+00:00','2026-12-26T01:32:19.274+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "hosts" VALUES(4,'nuc4','02:00:00:00:01:04','nuc','{}','pxe_ready','2026-12-26T01:32:20.041+00:00','2026-12-26T01:32:19.454+00:00',NULL,NULL,'[]',NULL,'2026-12-26T02:17:20.041+00:00','',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 0, "rotational": false, "usb": false, "system": true, "contents": null}]}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000102"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(3,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(4,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-26T01:32:08.198+00:00',1);
  INSERT INTO "installer_logs" VALUES(1,'==> auto_installer.log <==
  INFO: Starting auto installer
  INFO: Calling low-level installer
  INFO: progress   2.0 % - create partitions
  INFO: progress  50.0 % - configuring base system
  INFO: Installation done.');
  INSERT INTO "locks" VALUES('host/4',3,'2026-12-26T01:32:20.041+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-26T01:32:09.316+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-26T01:32:09.200+00:00',0);
  INSERT INTO "member_machines" VALUES('nuc1','lab','["127.77.1.1"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": []}','2026-12-26T01:32:18.223+00:00',0);
  INSERT INTO "operations" VALUES(1,1,'nuc1','rebuild','token environment','2026-12-26T01:32:10.147+00:00','done','','2026-12-26T01:32:16.904+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICSs4mI03sQEd1Q8SVtATNFlpLWlPb/cM6M/jZIyKiYr provd-operation-1',NULL,NULL,'2026-12-26T01:32:10.998+00:00',NULL,1,'02:00:00:00:01:01',1,'[]','[]','',0,'done');
  INSERT INTO "operations" VALUES(2,2,'nuc2','rebuild','token environment','2026-12-26T01:32:18.920+00:00','cancelled','cancelled by token environment','2026-12-26T01:32:19.000+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILXH9qFTO4s81hK0vrv/V4/IM7KgWSFuBCcpcJph/Yhn provd-operation-2',NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,'cancelled');
  INSERT INTO "operations" VALUES(3,4,'nuc4','rebuild','token environment','2026-12-26T01:32:20.041+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOZW9zSmOfSFoul4KVDJR7MmzJPj0/gr07ar/Fmaq4pX provd-operation-3',X'286DC3E066904DC28EFDEAE76EC8D034D95134D4EFF75977E42E05890B7DE91497E76E3621626545BF21D3FF098FF26878504A1A7D6B34F896B125D0F828C27809D3CCC1C4AD95CD',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "profile_steps" VALUES(1,'data disks','first_boot','done','no change needed');
  INSERT INTO "sessions" VALUES(1,X'80EB8622839D5107BE24729554897C6F9C49E12901341DB651575F4E72CE782E','','admin','127.0.0.1','unknown browser','2026-12-26T01:32:39.855+00:00','2026-12-26T01:32:39.855+00:00');
  INSERT INTO "sightings" VALUES('02:00:00:00:01:09','127.0.0.1','requested an iPXE script','2026-12-26T01:32:20.109+00:00','2026-12-26T01:32:20.109+00:00',1,'',0,'');
  INSERT INTO "sign_in_links" VALUES(X'2313242EDEA86AD9220E2417C35AD5296431B58B0F89E25266D4ABB1638660F6','2026-12-26T01:32:08.033+00:00','2026-12-27T01:32:08.033+00:00',NULL,'','admin');
  INSERT INTO "sign_in_links" VALUES(X'64AD38DC72DAF766C7ADB016B975BE4403D7B40145EA9B773832F1CDBAA4E22A','2026-12-26T01:32:36.139+00:00','2026-12-26T01:47:36.139+00:00','2026-12-26T01:32:39.855+00:00','','admin');
  INSERT INTO "sign_in_links" VALUES(X'D3160A80CC828256D15209572A05A3E251B427731A29E55EC22A2EED66EEA751','2026-12-26T01:32:38.943+00:00','2026-12-26T01:47:38.943+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,7,'boot','Boot from the network','pxe_ready',1,'2026-12-26T01:32:10.147+00:00','2026-12-26T01:32:10.400+00:00','done','',6,0);
  INSERT INTO "steps" VALUES(1,29,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,13,'confirm','Verify the machine''s identity','first_boot',1,'2026-12-26T01:32:13.480+00:00','2026-12-26T01:32:13.535+00:00','done','',21,0);
  INSERT INTO "steps" VALUES(1,25,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,18,'data_disks','Import its data disks','first_boot',1,'2026-12-26T01:32:13.575+00:00','2026-12-26T01:32:13.874+00:00','done','data disks: no change needed',21,0);
  INSERT INTO "steps" VALUES(1,32,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,24,'finish_join','Clean up after the join','joining',1,'2026-12-26T01:32:16.162+00:00','2026-12-26T01:32:16.498+00:00','done','',31,0);
  INSERT INTO "steps" VALUES(1,28,'finish_profile','Finish the profile','joining',1,'2026-12-26T01:32:16.498+00:00','2026-12-26T01:32:16.513+00:00','done','its profile has none',31,0);
  INSERT INTO "steps" VALUES(1,10,'install','Install the system','installing',1,'2026-12-26T01:32:11.060+00:00','2026-12-26T01:32:11.987+00:00','done','',15,0);
  INSERT INTO "steps" VALUES(1,22,'join','Join the cluster','joining',1,'2026-12-26T01:32:14.276+00:00','2026-12-26T01:32:15.958+00:00','done','',24,0);
  INSERT INTO "steps" VALUES(1,6,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,12,'log_in','Log in over SSH','first_boot',1,'2026-12-26T01:32:13.304+00:00','2026-12-26T01:32:13.480+00:00','done','',21,0);
  INSERT INTO "steps" VALUES(1,2,'move_guests','Move its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,17,'network','Set up the network','first_boot',1,'2026-12-26T01:32:13.535+00:00','2026-12-26T01:32:13.575+00:00','done','its profile has none',21,0);
  INSERT INTO "steps" VALUES(1,19,'profile','Apply the profile','first_boot',1,'2026-12-26T01:32:13.874+00:00','2026-12-26T01:32:13.899+00:00','done','its profile has none',23,0);
  INSERT INTO "steps" VALUES(1,5,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,30,'remove_key','Remove the temporary SSH key','joining',1,'2026-12-26T01:32:16.513+00:00','2026-12-26T01:32:16.878+00:00','done','',31,0);
  INSERT INTO "steps" VALUES(1,20,'restart','Restart if the kernel needs it','first_boot',1,'2026-12-26T01:32:13.899+00:00','2026-12-26T01:32:14.082+00:00','done','',23,0);
  INSERT INTO "steps" VALUES(1,15,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,16,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,14,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,27,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,31,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,33,'return_guests','Move its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,23,'sdn','Apply the cluster''s SDN','joining',1,'2026-12-26T01:32:15.958+00:00','2026-12-26T01:32:16.162+00:00','done','the cluster has none',31,0);
  INSERT INTO "steps" VALUES(1,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,26,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'start_installer','Start the installer','pxe_booted',1,'2026-12-26T01:32:10.400+00:00','2026-12-26T01:32:11.060+00:00','done','',9,0);
  INSERT INTO "steps" VALUES(1,1,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,11,'start_system','Restart into the new system','installed',1,'2026-12-26T01:32:11.987+00:00','2026-12-26T01:32:13.304+00:00','done','',20,0);
  INSERT INTO "steps" VALUES(1,4,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,34,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,21,'wait_to_join','Wait until the cluster is ready','first_boot',1,'2026-12-26T01:32:14.082+00:00','2026-12-26T01:32:14.276+00:00','done','',23,0);
  INSERT INTO "steps" VALUES(2,7,'boot','Boot from the network','pxe_ready',1,'2026-12-26T01:32:18.920+00:00','2026-12-26T01:32:18.985+00:00','cancelled','cancelled by token environment',37,0);
  INSERT INTO "steps" VALUES(2,29,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,13,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,25,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,18,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,32,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,24,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,28,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,10,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,22,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,6,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,8,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,12,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,2,'move_guests','Move its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,17,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,19,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,5,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,30,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,1);
  INSERT INTO "steps" VALUES(2,20,'restart','Restart if the kernel needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,15,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,16,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,14,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,27,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,31,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,33,'return_guests','Move its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,23,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,26,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,9,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,1,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,11,'start_system','Restart into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,4,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,34,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,21,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,7,'boot','Boot from the network','pxe_ready',1,'2026-12-26T01:32:20.041+00:00',NULL,NULL,'',44,0);
  INSERT INTO "steps" VALUES(3,29,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,13,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,25,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,18,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,32,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,24,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,28,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,10,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,22,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,6,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,8,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,12,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,2,'move_guests','Move its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,17,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,19,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,5,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,30,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,20,'restart','Restart if the kernel needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,15,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,16,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,14,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,27,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,31,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,33,'return_guests','Move its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,23,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,26,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,9,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,1,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,11,'start_system','Restart into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,4,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,3,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,34,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,21,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'52A8A8B8D7362D1CFBA40AD9FA07206F0BBE2C0B0EA207F7132B3836CB64DFFD','2026-12-26T01:32:07.569+00:00','2026-12-26T01:32:08.082+00:00',NULL,'admin',NULL);
  INSERT INTO "tokens" VALUES(2,'valid',X'04861ECE5C86970C4874749800806407FA23468ADBA40EE9D15F45BB03DED407','2026-12-26T01:32:24.702+00:00',NULL,NULL,'operate',NULL);
  INSERT INTO "tokens" VALUES(3,'revoked',X'DBB49CED51F61C3D73C480F2BFF0EEBDA659713A7A86930993D6B27C091BE144','2026-12-26T01:32:29.499+00:00',NULL,'2026-12-26T01:32:32.732+00:00','operate',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',3);
  INSERT INTO "sqlite_sequence" VALUES('sessions',1);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',3);
  INSERT INTO "sqlite_sequence" VALUES('activity',52);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',4);
