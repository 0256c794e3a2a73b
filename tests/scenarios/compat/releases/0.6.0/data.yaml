at: 1798404436
members:
- pve1
- pve2
- nuc1
guests: {}
maintenance: []
access:
  valid: provd_PpI_HsSPZimfxQNwZEOigYsPEE-lq16iH-J64BdTz4g
  revoked: provd_PUUyd7f5LXOsf7qM9xpa3wpbgPIZN0Lgjc8yHjOYeME
  link: AFIPbRVrGGrMrO1fk1cbBQTxFNJsiZOlg4lbvWl3D7k
  cookie: provd_session=pT-zI1DYzXLXGqefIyWKnnhK2Vgvyi9Tv9_sXqu6CYc
lists:
  hosts:
    hosts:
    - id: 1
      hostname: nuc1
      mac: 02:00:00:00:01:01
      server_type: nuc
      options: {}
      state: ready
      state_since: '2026-12-27T20:46:52.739Z'
      registered_at: '2026-12-27T20:46:32.633Z'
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
        message: nuc1 is online. provd has not read its pools.
        since: null
        needs_attention: false
        online: true
        degraded: []
        pools_checked_at: null
        pending_updates: null
        needs_restart: false
        settings_saved_at: null
      usual: null
      builds:
      - id: 1
        kind: rebuild
        outcome: done
        started_at: '2026-12-27T20:46:35.347Z'
        finished_at: '2026-12-27T20:46:52.739Z'
    - id: 2
      hostname: nuc2
      mac: 02:00:00:00:01:02
      server_type: nuc
      options: {}
      state: failed
      state_since: '2026-12-27T20:46:57.475Z'
      registered_at: '2026-12-27T20:46:55.613Z'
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
        started_at: '2026-12-27T20:46:57.289Z'
        finished_at: '2026-12-27T20:46:57.475Z'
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
      state_since: '2026-12-27T20:46:57.984Z'
      registered_at: '2026-12-27T20:46:57.984Z'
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
      state_since: '2026-12-27T20:47:00.247Z'
      registered_at: '2026-12-27T20:46:58.327Z'
      ip: null
      hardware_id: null
      memory_mib: null
      inventory_pending: false
      retry_until: null
      protected: null
      armed_until: '2026-12-27T21:32:00.247Z'
      operation_id: 3
      expected: the machine to boot from the network and fetch its boot script
      expected_by: '2026-12-27T21:17:14.005Z'
      attention: null
      health: null
      usual:
        samples: 1
        state_seconds: 0.332
        before_seconds: 0
        total_seconds: 17.392
      builds:
      - id: 3
        kind: rebuild
        outcome: null
        started_at: '2026-12-27T20:47:00.247Z'
        finished_at: null
    next: null
  operations:
    operations:
    - id: 3
      host_id: 4
      hostname: nuc4
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-27T20:47:00.247Z'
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
      started_at: '2026-12-27T20:46:57.289Z'
      active: false
      paused: null
      outcome: cancelled
      detail: cancelled by token environment
      cause: cancelled by token environment
      evidence: []
      advice: []
      finished_at: '2026-12-27T20:46:57.475Z'
    - id: 1
      host_id: 1
      hostname: nuc1
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-27T20:46:35.347Z'
      active: false
      paused: null
      outcome: done
      detail: ''
      cause: ''
      evidence: []
      advice: []
      finished_at: '2026-12-27T20:46:52.739Z'
  activity?limit=1000:
    activity:
    - id: 52
      at: '2026-12-27T20:47:12.951Z'
      event: access.signed_in
      level: info
      message: admin (browser 1) signed in with the role admin from 127.0.0.1 (unknown browser)
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 51
      at: '2026-12-27T20:47:09.231Z'
      event: access.token_revoked
      level: info
      message: token revoked revoked by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 50
      at: '2026-12-27T20:47:06.025Z'
      event: access.token_created
      level: info
      message: token revoked with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 49
      at: '2026-12-27T20:47:02.427Z'
      event: access.token_created
      level: info
      message: token valid with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 48
      at: '2026-12-27T20:47:01.419Z'
      event: machine.sighted
      level: info
      message: 'unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script'
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 47
      at: '2026-12-27T20:47:00.331Z'
      event: host.protected
      level: info
      message: 'protected by token environment: it has the photos'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 46
      at: '2026-12-27T20:47:00.282Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 45
      at: '2026-12-27T20:47:00.282Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 44
      at: '2026-12-27T20:47:00.247Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:04'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: registered
      after: pxe_ready
    - id: 43
      at: '2026-12-27T20:46:58.327Z'
      event: host.registered
      level: info
      message: 'nuc4 registered by token environment: 02:00:00:00:01:04, NUC'
      host_id: 4
      hostname: nuc4
      operation_id: null
      before: null
      after: null
    - id: 42
      at: '2026-12-27T20:46:57.984Z'
      event: host.registered
      level: info
      message: 'nuc3 registered by token environment: 02:00:00:00:01:03, NUC'
      host_id: 3
      hostname: nuc3
      operation_id: null
      before: null
      after: null
    - id: 41
      at: '2026-12-27T20:46:57.475Z'
      event: operation.cancelled
      level: warning
      message: rebuild of nuc2 cancelled by token environment
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 40
      at: '2026-12-27T20:46:57.475Z'
      event: host.broken_off
      level: info
      message: 'failed: the host boots from its local disk'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: pxe_ready
      after: failed
    - id: 39
      at: '2026-12-27T20:46:57.360Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 38
      at: '2026-12-27T20:46:57.360Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 37
      at: '2026-12-27T20:46:57.289Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:02'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: registered
      after: pxe_ready
    - id: 36
      at: '2026-12-27T20:46:55.613Z'
      event: host.registered
      level: info
      message: 'nuc2 registered by token environment: 02:00:00:00:01:02, NUC'
      host_id: 2
      hostname: nuc2
      operation_id: null
      before: null
      after: null
    - id: 35
      at: '2026-12-27T20:46:52.739Z'
      event: operation.done
      level: info
      message: rebuild of nuc1 done
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 34
      at: '2026-12-27T20:46:52.739Z'
      event: host.completed
      level: info
      message: nuc1 is in the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: joining
      after: ready
    - id: 33
      at: '2026-12-27T20:46:52.577Z'
      event: key.removed
      level: info
      message: temporary SSH key removed and verified
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 32
      at: '2026-12-27T20:46:52.577Z'
      event: rebuild.note
      level: info
      message: provd has ended its work on the host
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 31
      at: '2026-12-27T20:46:51.080Z'
      event: join.verified
      level: info
      message: another node confirmed that nuc1 is in the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 30
      at: '2026-12-27T20:46:50.208Z'
      event: join.progress
      level: info
      message: merge authorized SSH keys
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 29
      at: '2026-12-27T20:46:49.689Z'
      event: join.waits_for_quorum
      level: info
      message: waiting for quorum
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 28
      at: '2026-12-27T20:46:49.124Z'
      event: join.progress
      level: info
      message: stopping pve-cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 27
      at: '2026-12-27T20:46:48.889Z'
      event: join.started
      level: info
      message: 'the cluster has a new node nuc1: starting corosync'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 26
      at: '2026-12-27T20:46:48.889Z'
      event: rebuild.note
      level: info
      message: the host has the cluster's configuration
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 25
      at: '2026-12-27T20:46:48.579Z'
      event: join.progress
      level: info
      message: adding nuc1 to the cluster with 127.77.1.1 on link 0
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 24
      at: '2026-12-27T20:46:46.509Z'
      event: host.join_started
      level: info
      message: joining the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: first_boot
      after: joining
    - id: 23
      at: '2026-12-27T20:46:42.420Z'
      event: profile.applied
      level: info
      message: 'data disks: no change needed'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 22
      at: '2026-12-27T20:46:42.015Z'
      event: profile.started
      level: info
      message: 'setting up: data disks'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 21
      at: '2026-12-27T20:46:41.494Z'
      event: host.phoned_home
      level: info
      message: the new system reported from 127.77.1.1
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installed
      after: first_boot
    - id: 20
      at: '2026-12-27T20:46:39.851Z'
      event: host.install_reported
      level: info
      message: installed as nuc1.home.arpa; 3 SSH host keys pinned
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installing
      after: installed
    - id: 19
      at: '2026-12-27T20:46:39.664Z'
      event: installer.progress
      level: info
      message: 'installer at 100%: done'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 18
      at: '2026-12-27T20:46:38.938Z'
      event: installer.progress
      level: info
      message: 'installer at 50%: configuring base system'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 17
      at: '2026-12-27T20:46:38.657Z'
      event: installer.progress
      level: info
      message: 'installer at 2%: create partitions'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 16
      at: '2026-12-27T20:46:38.498Z'
      event: boot.first_boot_script
      level: info
      message: the installer fetched the first-boot script
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 15
      at: '2026-12-27T20:46:38.276Z'
      event: host.answer_sent
      level: info
      message: 'answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_booted
      after: installing
    - id: 14
      at: '2026-12-27T20:46:37.479Z'
      event: boot.initrd
      level: info
      message: 'downloaded proxmox.iso: 72 KiB in 0.021 s'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 13
      at: '2026-12-27T20:46:37.265Z'
      event: disks.selected
      level: info
      message: 'the installer will erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 12
      at: '2026-12-27T20:46:37.265Z'
      event: host.inspected
      level: info
      message: 'inspected NUC13ANHi5, serial G6AN000101 / BTAN000101, UUID 9f1c2b00-5d3a-4c86-9be1-020000000101; 31.5 GiB of memory; network cards: 02:00:00:00:01:01 (link), 12:00:00:00:01:01 (no link); disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 11
      at: '2026-12-27T20:46:36.669Z'
      event: boot.live_system
      level: info
      message: 'downloaded the live system: 43 KiB'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 10
      at: '2026-12-27T20:46:36.169Z'
      event: boot.kernel
      level: info
      message: 'downloaded the installer kernel: 791 bytes'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 9
      at: '2026-12-27T20:46:35.679Z'
      event: host.script_fetched
      level: info
      message: '127.0.0.1 fetched its boot script: installer'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_ready
      after: pxe_booted
    - id: 8
      at: '2026-12-27T20:46:35.476Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 7
      at: '2026-12-27T20:46:35.476Z'
      event: host.wake
      level: info
      message: the machine has to boot from the network
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 6
      at: '2026-12-27T20:46:35.347Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:01'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: registered
      after: pxe_ready
    - id: 5
      at: '2026-12-27T20:46:32.633Z'
      event: host.registered
      level: info
      message: 'nuc1 registered by token environment: 02:00:00:00:01:01, NUC'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 4
      at: '2026-12-27T20:46:30.474Z'
      event: cluster.host_key_pinned
      level: info
      message: pinned the host key SHA256:yZjemR5cWWEkBv+4hwK+OJmicrA3o6sgbdA/efdnOxA of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 3
      at: '2026-12-27T20:46:30.474Z'
      event: cluster.host_key_pinned
      level: info
      message: pinned the host key SHA256:U9FmovspNz2tKwH7txzGrMxHTC/CkHU4+FD2N2b28vw of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 2
      at: '2026-12-27T20:46:27.193Z'
      event: image.imported
      level: info
      message: token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 1
      at: '2026-12-27T20:46:24.501Z'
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
      first_seen: '2026-12-27T20:47:00.389Z'
      last_seen: '2026-12-27T20:47:00.389Z'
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
      imported_at: '2026-12-27T20:46:27.193Z'
      is_default: true
      memory_needed_mib: 8192
      proven_by: 1
      refuted_by: null
    tools: []
    problems: []
  images/uploads:
    uploads:
    - id: bb3795c1f99cdcfa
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
  INSERT INTO "activity" VALUES(1,'2026-12-27T20:46:24.501+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-27T20:46:27.193+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-27T20:46:30.474+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:U9FmovspNz2tKwH7txzGrMxHTC/CkHU4+FD2N2b28vw of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-27T20:46:30.474+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:yZjemR5cWWEkBv+4hwK+OJmicrA3o6sgbdA/efdnOxA of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-27T20:46:32.633+00:00','host.registered','info','nuc1 registered by token environment: 02:00:00:00:01:01, NUC',1,'nuc1',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-27T20:46:35.347+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:01',1,'nuc1',1,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(7,'2026-12-27T20:46:35.476+00:00','host.wake','info','the machine has to boot from the network',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-27T20:46:35.476+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-27T20:46:35.679+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'nuc1',1,'pxe_ready','pxe_booted');
  INSERT INTO "activity" VALUES(10,'2026-12-27T20:46:36.169+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-27T20:46:36.669+00:00','boot.live_system','info','downloaded the live system: 43 KiB',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(12,'2026-12-27T20:46:37.265+00:00','host.inspected','info','inspected NUC13ANHi5, serial G6AN000101 / BTAN000101, UUID 9f1c2b00-5d3a-4c86-9be1-020000000101; 31.5 GiB of memory; network cards: 02:00:00:00:01:01 (link), 12:00:00:00:01:01 (no link); disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-27T20:46:37.265+00:00','disks.selected','info','the installer will erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000101), 932 GiB: blank',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(14,'2026-12-27T20:46:37.479+00:00','boot.initrd','info','downloaded proxmox.iso: 72 KiB in 0.021 s',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-27T20:46:38.276+00:00','host.answer_sent','info','answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'nuc1',1,'pxe_booted','installing');
  INSERT INTO "activity" VALUES(16,'2026-12-27T20:46:38.498+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(17,'2026-12-27T20:46:38.657+00:00','installer.progress','info','installer at 2%: create partitions',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(18,'2026-12-27T20:46:38.938+00:00','installer.progress','info','installer at 50%: configuring base system',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(19,'2026-12-27T20:46:39.664+00:00','installer.progress','info','installer at 100%: done',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(20,'2026-12-27T20:46:39.851+00:00','host.install_reported','info','installed as nuc1.home.arpa; 3 SSH host keys pinned',1,'nuc1',1,'installing','installed');
  INSERT INTO "activity" VALUES(21,'2026-12-27T20:46:41.494+00:00','host.phoned_home','info','the new system reported from 127.77.1.1',1,'nuc1',1,'installed','first_boot');
  INSERT INTO "activity" VALUES(22,'2026-12-27T20:46:42.015+00:00','profile.started','info','setting up: data disks',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(23,'2026-12-27T20:46:42.420+00:00','profile.applied','info','data disks: no change needed',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(24,'2026-12-27T20:46:46.509+00:00','host.join_started','info','joining the cluster',1,'nuc1',1,'first_boot','joining');
  INSERT INTO "activity" VALUES(25,'2026-12-27T20:46:48.579+00:00','join.progress','info','adding nuc1 to the cluster with 127.77.1.1 on link 0',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(26,'2026-12-27T20:46:48.889+00:00','rebuild.note','info','the host has the cluster''s configuration',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(27,'2026-12-27T20:46:48.889+00:00','join.started','info','the cluster has a new node nuc1: starting corosync',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(28,'2026-12-27T20:46:49.124+00:00','join.progress','info','stopping pve-cluster',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(29,'2026-12-27T20:46:49.689+00:00','join.waits_for_quorum','info','waiting for quorum',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(30,'2026-12-27T20:46:50.208+00:00','join.progress','info','merge authorized SSH keys',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(31,'2026-12-27T20:46:51.080+00:00','join.verified','info','another node confirmed that nuc1 is in the cluster',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(32,'2026-12-27T20:46:52.577+00:00','rebuild.note','info','provd has ended its work on the host',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(33,'2026-12-27T20:46:52.577+00:00','key.removed','info','temporary SSH key removed and verified',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(34,'2026-12-27T20:46:52.739+00:00','host.completed','info','nuc1 is in the cluster',1,'nuc1',1,'joining','ready');
  INSERT INTO "activity" VALUES(35,'2026-12-27T20:46:52.739+00:00','operation.done','info','rebuild of nuc1 done',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(36,'2026-12-27T20:46:55.613+00:00','host.registered','info','nuc2 registered by token environment: 02:00:00:00:01:02, NUC',2,'nuc2',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(37,'2026-12-27T20:46:57.289+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:02',2,'nuc2',2,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(38,'2026-12-27T20:46:57.360+00:00','host.wake','info','the machine has to boot from the network',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(39,'2026-12-27T20:46:57.360+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(40,'2026-12-27T20:46:57.475+00:00','host.broken_off','info','failed: the host boots from its local disk',2,'nuc2',2,'pxe_ready','failed');
  INSERT INTO "activity" VALUES(41,'2026-12-27T20:46:57.475+00:00','operation.cancelled','warning','rebuild of nuc2 cancelled by token environment',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(42,'2026-12-27T20:46:57.984+00:00','host.registered','info','nuc3 registered by token environment: 02:00:00:00:01:03, NUC',3,'nuc3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(43,'2026-12-27T20:46:58.327+00:00','host.registered','info','nuc4 registered by token environment: 02:00:00:00:01:04, NUC',4,'nuc4',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(44,'2026-12-27T20:47:00.247+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:04',4,'nuc4',3,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(45,'2026-12-27T20:47:00.282+00:00','host.wake','info','the machine has to boot from the network',4,'nuc4',3,NULL,NULL);
  INSERT INTO "activity" VALUES(46,'2026-12-27T20:47:00.282+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',4,'nuc4',3,NULL,NULL);
  INSERT INTO "activity" VALUES(47,'2026-12-27T20:47:00.331+00:00','host.protected','info','protected by token environment: it has the photos',1,'nuc1',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(48,'2026-12-27T20:47:01.419+00:00','machine.sighted','info','unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(49,'2026-12-27T20:47:02.427+00:00','access.token_created','info','token valid with the role operate created by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(50,'2026-12-27T20:47:06.025+00:00','access.token_created','info','token revoked with the role operate created by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(51,'2026-12-27T20:47:09.231+00:00','access.token_revoked','info','token revoked revoked by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(52,'2026-12-27T20:47:12.951+00:00','access.signed_in','info','admin (browser 1) signed in with the role admin from 127.0.0.1 (unknown browser)',NULL,'',NULL,NULL,NULL);
  INSERT INTO "cluster_certificates" VALUES('21:5B:2F:F2:61:C4:1E:B5:EF:60:BC:C3:4B:46:8D:15:0A:7B:9F:75:3A:F0:76:D9:E8:0B:60:C8:44:2E:78:F9');
  INSERT INTO "cluster_certificates" VALUES('37:C9:B1:21:39:87:F0:A4:49:CF:D2:CB:DD:9A:8F:64:6D:1F:71:A7:82:17:7E:17:FE:6A:14:8E:5C:A8:C8:F2');
  INSERT INTO "cluster_certificates" VALUES('B3:08:FD:F6:4A:53:A9:72:F8:A6:12:F1:6F:F3:0F:99:8F:C2:AD:17:A8:66:21:DF:51:EB:80:32:EE:63:1F:B8');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','37:C9:B1:21:39:87:F0:A4:49:CF:D2:CB:DD:9A:8F:64:6D:1F:71:A7:82:17:7E:17:FE:6A:14:8E:5C:A8:C8:F2','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBY6mLSgfL8taPqhyFpuQDc5ZqmIaKLxG92eZm2TG+O2"]','2026-12-27T20:46:50.678+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','21:5B:2F:F2:61:C4:1E:B5:EF:60:BC:C3:4B:46:8D:15:0A:7B:9F:75:3A:F0:76:D9:E8:0B:60:C8:44:2E:78:F9','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBjlmuboqCJpK1qf6HKBUSh+7REErVN8rNAE9GzYJLcn"]','2026-12-27T20:46:50.678+00:00');
  INSERT INTO "cluster_members" VALUES('nuc1','127.77.1.1','B3:08:FD:F6:4A:53:A9:72:F8:A6:12:F1:6F:F3:0F:99:8F:C2:AD:17:A8:66:21:DF:51:EB:80:32:EE:63:1F:B8','[]','2026-12-27T20:46:50.678+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["/dev/nvme0n1"], "chosen": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": [], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "chosen_from": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": [], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "boot": "6bd517b3-6676-4c1c-900e-3be3d069d3e3"}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "seen": {"disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": false, "contents": [], "root_pool": []}], "boot": "6bd517b3-6676-4c1c-900e-3be3d069d3e3"}, "current": true, "installer_disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 0, "rotational": false, "usb": false, "system": false, "contents": null, "root_pool": []}], "asked": false, "network_entries": [1], "by_operator": false, "unlisted": false, "system": {"volume": "volume group pve", "bios": false, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "disk_selections" VALUES(2,'{"names": ["/dev/nvme0n1"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": "", "bios": null, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "disk_selections" VALUES(3,'{"names": ["/dev/nvme0n1"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": "", "bios": null, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "hardware" VALUES(1,'2026-12-27T20:46:41.494+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false, "bios": null}');
  INSERT INTO "hardware_history" VALUES(1,1,'2026-12-27T20:46:41.494+00:00','2026-12-27T20:46:41.494+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 1000204886016, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false, "bios": null}');
  INSERT INTO "hosts" VALUES(1,'nuc1','02:00:00:00:01:01','nuc','{}','ready','2026-12-27T20:46:52.739+00:00','2026-12-27T20:46:32.633+00:00','127.77.1.1','9f1c2b00-5d3a-4c86-9be1-020000000101','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBPHVlXU3cJ0TYDDjYLLT0a0SkPiBzaA1j4osRi+YNMWR9Z33liShdwFMqwTBcIeBPZyfioPhOMD3NLlOjRLmhus=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIB2L9RK2+WHzbCIBKn076SJ7LTOVeI/kyEne2J50sjal", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQDVwssdGSJZgjFXNHugGhnhK13JKo4cM7RDnpjw1fi6wjb5ywCCFul1/1IlrzJGrhh4Kn767gjuB+NjoY/J7Dpb70qi+jet+6QHaxsgpRrfMHUyQ+p8o4nGCFdkyujRVPaMHJh+VLg53O5Lyi303Q5US77g5AwApQIEh+G8FV/JgQ=="]',32256,NULL,'it has the photos',NULL);
  INSERT INTO "hosts" VALUES(2,'nuc2','02:00:00:00:01:02','nuc','{}','failed','2026-12-27T20:46:57.475+00:00','2026-12-27T20:46:55.613+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "hosts" VALUES(3,'nuc3','02:00:00:00:01:03','nuc','{"address": {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.53"}, "filesystem": "zfs", "raid": "raid1", "disks": ["/dev/sda", "/dev/sdb"], "timezone": "Europe/Vienna", "keyboard": "de", "country": "at", "mailto": "root@example.org", "domain": "example.org", "discovery": "boot-server", "local_boot": "sanboot", "loader": "ipxe.efi", "links": ["198.51.100.13"], "nodeid": 1, "profile": {"packages": ["htop"]}}','registered','2026-12-27T20:46:57.984+00:00','2026-12-27T20:46:57.984+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "hosts" VALUES(4,'nuc4','02:00:00:00:01:04','nuc','{}','pxe_ready','2026-12-27T20:47:00.247+00:00','2026-12-27T20:46:58.327+00:00',NULL,NULL,'[]',NULL,'2026-12-27T21:32:00.247+00:00','',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": "", "other_serial": "", "links": ["/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101", "/dev/disk/by-id/nvme-Samsung_SSD_980_PRO_1TB_S6B0NX000101_1", "/dev/disk/by-id/nvme-eui.0025380001010001"], "as_in_udev": true, "size": 0, "rotational": false, "usb": false, "system": true, "contents": null, "root_pool": []}]}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000102"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(3,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(4,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-27T20:46:27.193+00:00',1);
  INSERT INTO "installer_logs" VALUES(1,'==> auto_installer.log <==
  INFO: Starting auto installer
  INFO: Calling low-level installer
  INFO: progress   2.0 % - create partitions
  INFO: progress  50.0 % - configuring base system
  INFO: Installation done.');
  INSERT INTO "locks" VALUES('host/4',3,'2026-12-27T20:47:00.247+00:00');
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-27T20:46:32.411+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-27T20:46:32.609+00:00',0);
  INSERT INTO "member_machines" VALUES('nuc1','lab','["127.77.1.1"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": []}','2026-12-27T20:46:55.583+00:00',0);
  INSERT INTO "node_readings" VALUES('nuc1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "operations" VALUES(1,1,'nuc1','rebuild','token environment','2026-12-27T20:46:35.347+00:00','done','','2026-12-27T20:46:52.739+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICV2fBK5jwor/VjQKQzCuFbBiflzQquf92ge6I9tfPuO provd-operation-1',NULL,NULL,'2026-12-27T20:46:38.276+00:00',NULL,1,'02:00:00:00:01:01',1,'[]','[]','',0,'done');
  INSERT INTO "operations" VALUES(2,2,'nuc2','rebuild','token environment','2026-12-27T20:46:57.289+00:00','cancelled','cancelled by token environment','2026-12-27T20:46:57.475+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOfl7pDfOQ3zvxydAMEE2qCqBn1tTE6bdqm4lvQsOVtZ provd-operation-2',NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,'cancelled');
  INSERT INTO "operations" VALUES(3,4,'nuc4','rebuild','token environment','2026-12-27T20:47:00.247+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPzLKlJ0PjLp35K1VBLtE21LyhpZHxBCIPCjQAaiu2VI provd-operation-3',X'2C524B92C2740EAF505D14780F1AEB501DD9FFA78873812D22F219F85F5450F4806B81100A30958B5C751BF6C191CA76D28D6DED75CB93536E9FAEC867D8604AEAE7EDB25480DDDB',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "profile_steps" VALUES(1,'data disks','first_boot','done','no change needed');
  INSERT INTO "proven_images" VALUES('90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',1,0);
  INSERT INTO "recovery" VALUES(1,'EF8EE867A8611402',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]');
  INSERT INTO "sessions" VALUES(1,X'4AEB69E05686C36FC98D964DC83DA46604A0429B6E795244DCB3A34DFFA335C3','','admin','127.0.0.1','unknown browser','2026-12-27T20:47:12.948+00:00','2026-12-27T20:47:12.948+00:00',NULL);
  INSERT INTO "sightings" VALUES('02:00:00:00:01:09','127.0.0.1','requested an iPXE script','2026-12-27T20:47:00.389+00:00','2026-12-27T20:47:00.389+00:00',1,'',0,'');
  INSERT INTO "sign_in_links" VALUES(X'4A7F20505B8A57D3D1BE766CF06513A8ACB31E6CE25F23A8F0AF895FBA0029AB','2026-12-27T20:46:26.707+00:00','2026-12-28T20:46:26.707+00:00',NULL,'','admin');
  INSERT INTO "sign_in_links" VALUES(X'DE375B68BD259590ADBB0998AD411A2D8EC301D47CC5F0FCED5EE431B8082A95','2026-12-27T20:47:11.204+00:00','2026-12-27T21:02:11.204+00:00','2026-12-27T20:47:12.948+00:00','','admin');
  INSERT INTO "sign_in_links" VALUES(X'C99C3142345A69CAD6682C5353BDC6E2B870D337E7D6E7F848C0E90D0FDEF3E4','2026-12-27T20:47:12.422+00:00','2026-12-27T21:02:12.422+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'boot','Boot from the network','pxe_ready',1,'2026-12-27T20:46:35.347+00:00','2026-12-27T20:46:35.867+00:00','done','',6,0);
  INSERT INTO "steps" VALUES(1,31,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,14,'confirm','Verify the machine''s identity','first_boot',1,'2026-12-27T20:46:41.832+00:00','2026-12-27T20:46:41.883+00:00','done','',21,0);
  INSERT INTO "steps" VALUES(1,27,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,19,'data_disks','Import its data disks','first_boot',1,'2026-12-27T20:46:41.924+00:00','2026-12-27T20:46:42.491+00:00','done','data disks: no change needed',21,0);
  INSERT INTO "steps" VALUES(1,35,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,26,'finish_join','Clean up after the join','joining',1,'2026-12-27T20:46:51.519+00:00','2026-12-27T20:46:52.016+00:00','done','',31,0);
  INSERT INTO "steps" VALUES(1,30,'finish_profile','Finish the profile','joining',1,'2026-12-27T20:46:52.016+00:00','2026-12-27T20:46:52.063+00:00','done','its profile has none',31,0);
  INSERT INTO "steps" VALUES(1,11,'install','Install the system','installing',1,'2026-12-27T20:46:38.353+00:00','2026-12-27T20:46:39.951+00:00','done','',15,0);
  INSERT INTO "steps" VALUES(1,24,'join','Join the cluster','joining',1,'2026-12-27T20:46:46.591+00:00','2026-12-27T20:46:51.123+00:00','done','',24,0);
  INSERT INTO "steps" VALUES(1,7,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,9,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,13,'log_in','Log in over SSH','first_boot',1,'2026-12-27T20:46:41.538+00:00','2026-12-27T20:46:41.832+00:00','done','',21,0);
  INSERT INTO "steps" VALUES(1,21,'match_versions','Update it to the cluster''s versions','first_boot',1,'2026-12-27T20:46:42.560+00:00','2026-12-27T20:46:43.767+00:00','done','it is not behind the other nodes',23,0);
  INSERT INTO "steps" VALUES(1,3,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,18,'network','Set up the network','first_boot',1,'2026-12-27T20:46:41.883+00:00','2026-12-27T20:46:41.924+00:00','done','its profile has none',21,0);
  INSERT INTO "steps" VALUES(1,20,'profile','Apply the profile','first_boot',1,'2026-12-27T20:46:42.491+00:00','2026-12-27T20:46:42.560+00:00','done','its profile has none',23,0);
  INSERT INTO "steps" VALUES(1,6,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,33,'remove_key','Remove the temporary SSH key','joining',1,'2026-12-27T20:46:52.063+00:00','2026-12-27T20:46:52.655+00:00','done','',31,0);
  INSERT INTO "steps" VALUES(1,22,'restart','Restart if the kernel needs it','first_boot',1,'2026-12-27T20:46:43.767+00:00','2026-12-27T20:46:45.893+00:00','done','',23,0);
  INSERT INTO "steps" VALUES(1,16,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,17,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,15,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,29,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,34,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,36,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,25,'sdn','Apply the cluster''s SDN','joining',1,'2026-12-27T20:46:51.123+00:00','2026-12-27T20:46:51.519+00:00','done','the cluster has none',31,0);
  INSERT INTO "steps" VALUES(1,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,28,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,32,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,10,'start_installer','Start the installer','pxe_booted',1,'2026-12-27T20:46:35.867+00:00','2026-12-27T20:46:38.353+00:00','done','',9,0);
  INSERT INTO "steps" VALUES(1,2,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,12,'start_system','Restart into the new system','installed',1,'2026-12-27T20:46:39.951+00:00','2026-12-27T20:46:41.538+00:00','done','',20,0);
  INSERT INTO "steps" VALUES(1,5,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,37,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,23,'wait_to_join','Wait until the cluster is ready','first_boot',1,'2026-12-27T20:46:45.893+00:00','2026-12-27T20:46:46.591+00:00','done','',23,0);
  INSERT INTO "steps" VALUES(2,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,8,'boot','Boot from the network','pxe_ready',1,'2026-12-27T20:46:57.289+00:00','2026-12-27T20:46:57.416+00:00','cancelled','cancelled by token environment',37,0);
  INSERT INTO "steps" VALUES(2,31,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,14,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,27,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,19,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,35,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,26,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,30,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,11,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,24,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,7,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,9,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,13,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,21,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,3,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,18,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,20,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,6,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,33,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,1);
  INSERT INTO "steps" VALUES(2,22,'restart','Restart if the kernel needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,16,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,17,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,15,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,29,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,34,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,36,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,25,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,28,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,32,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,10,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,2,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,12,'start_system','Restart into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,5,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,4,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,37,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(2,23,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,1,'archive','Archive its other files','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,8,'boot','Boot from the network','pxe_ready',1,'2026-12-27T20:47:00.247+00:00',NULL,NULL,'',44,0);
  INSERT INTO "steps" VALUES(3,31,'compare','Compare with the old system','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,14,'confirm','Verify the machine''s identity','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,27,'connect_qdevice','Connect to the QDevice','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,19,'data_disks','Import its data disks','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,35,'end_maintenance','End HA maintenance','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,26,'finish_join','Clean up after the join','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,30,'finish_profile','Finish the profile','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,11,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,24,'join','Join the cluster','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,7,'leave','Leave the cluster and restart','pxe_ready',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,9,'leave_offline','Make sure that it has left','pxe_booted',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,13,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,21,'match_versions','Update it to the cluster''s versions','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,3,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,18,'network','Set up the network','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,20,'profile','Apply the profile','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,6,'release','Wait until the cluster can do without it','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,33,'remove_key','Remove the temporary SSH key','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,22,'restart','Restart if the kernel needs it','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,16,'restore_files','Restore its files','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,17,'restore_network','Restore its network','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,15,'restore_packages','Restore its packages','first_boot',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,29,'restore_services','Restore its services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,34,'resume_replication','Complete the replication','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,36,'return_guests','Migrate its guests back','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,25,'sdn','Apply the cluster''s SDN','joining',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,0,'snapshot','Save its settings','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,28,'start_ceph','Start its Ceph services','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,32,'start_guests','Start the guests that start at boot','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,10,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,2,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,12,'start_system','Restart into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,5,'stop_ceph','Stop its Ceph services','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,4,'suspend_replication','Suspend replication','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,37,'wait_for_ceph','Wait until Ceph is healthy','joining',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(3,23,'wait_to_join','Wait until the cluster is ready','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'A37F0B65445253DDBE9B926925AB9FC88A609773E92AA462D9E5B427400AAC90','2026-12-27T20:46:24.501+00:00','2026-12-27T20:46:26.782+00:00',NULL,'admin',NULL);
  INSERT INTO "tokens" VALUES(2,'valid',X'D5A7150B6BBABB32354C304F594F239158077D97D4267B23519B3231480B6B21','2026-12-27T20:47:02.427+00:00',NULL,NULL,'operate',NULL);
  INSERT INTO "tokens" VALUES(3,'revoked',X'38A48E522E1FCDA23CA1585A9C93B14DB8B5527AB9632AD7BE1D2545FD455EF2','2026-12-27T20:47:06.025+00:00',NULL,'2026-12-27T20:47:09.231+00:00','operate',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',3);
  INSERT INTO "sqlite_sequence" VALUES('sessions',1);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',3);
  INSERT INTO "sqlite_sequence" VALUES('activity',52);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',4);
