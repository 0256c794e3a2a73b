at: 1798201755
members:
- pve1
- pve2
- nuc1
guests: {}
maintenance: []
access:
  valid: provd_67c7B3PoQ1iTbWfS3KEMw9sC4mB7gaHHWc4KgLutao0
  revoked: provd_KrQO7tmLDPshzcS4AtwVwCaLeCY7Iuac6BodBA--NLc
  link: tjgy54cYViztLpsmURS15Ikcjwg0MBWZvS5wSZXPZ4A
  cookie: provd_session=W1MIrsUV2bzQcUBpFnQOe0zWSA4kXa1fXWXl4A9Ca0o
lists:
  hosts:
    hosts:
    - id: 1
      hostname: nuc1
      mac: 02:00:00:00:01:01
      server_type: nuc
      options: {}
      state: ready
      state_since: '2026-12-25T12:28:32.188Z'
      registered_at: '2026-12-25T12:28:14.341Z'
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
        started_at: '2026-12-25T12:28:16.921Z'
        finished_at: '2026-12-25T12:28:32.188Z'
    - id: 2
      hostname: nuc2
      mac: 02:00:00:00:01:02
      server_type: nuc
      options: {}
      state: failed
      state_since: '2026-12-25T12:28:34.992Z'
      registered_at: '2026-12-25T12:28:32.645Z'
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
        started_at: '2026-12-25T12:28:34.708Z'
        finished_at: '2026-12-25T12:28:34.992Z'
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
      state_since: '2026-12-25T12:28:35.252Z'
      registered_at: '2026-12-25T12:28:35.252Z'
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
      state_since: '2026-12-25T12:28:36.677Z'
      registered_at: '2026-12-25T12:28:35.443Z'
      ip: null
      hardware_id: null
      memory_mib: null
      inventory_pending: false
      retry_until: null
      protected: null
      armed_until: '2026-12-25T13:13:36.677Z'
      operation_id: 3
      expected: the machine to boot from the network and fetch its boot script
      expected_by: '2026-12-25T12:59:14.104Z'
      attention: null
      usual:
        samples: 1
        state_seconds: 0.608
        before_seconds: 0
        total_seconds: 15.267
      builds:
      - id: 3
        kind: rebuild
        outcome: null
        started_at: '2026-12-25T12:28:36.677Z'
        finished_at: null
    next: null
  operations:
    operations:
    - id: 3
      host_id: 4
      hostname: nuc4
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-25T12:28:36.677Z'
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
      started_at: '2026-12-25T12:28:34.708Z'
      active: false
      paused: null
      outcome: cancelled
      detail: cancelled by token environment
      cause: cancelled by token environment
      evidence: []
      advice: []
      finished_at: '2026-12-25T12:28:34.992Z'
    - id: 1
      host_id: 1
      hostname: nuc1
      kind: rebuild
      started_by: token environment
      started_at: '2026-12-25T12:28:16.921Z'
      active: false
      paused: null
      outcome: done
      detail: ''
      cause: ''
      evidence: []
      advice: []
      finished_at: '2026-12-25T12:28:32.188Z'
  activity?limit=1000:
    activity:
    - id: 37
      at: '2026-12-25T12:29:09.241Z'
      event: access.signed_in
      level: info
      message: browser session 1 signed in with the role admin from 127.0.0.1 (unknown browser)
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 36
      at: '2026-12-25T12:28:56.857Z'
      event: access.token_revoked
      level: info
      message: token revoked revoked by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 35
      at: '2026-12-25T12:28:50.098Z'
      event: access.token_created
      level: info
      message: token revoked with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 34
      at: '2026-12-25T12:28:43.429Z'
      event: access.token_created
      level: info
      message: token valid with the role operate created by root
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 33
      at: '2026-12-25T12:28:37.903Z'
      event: machine.sighted
      level: info
      message: 'unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script'
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 32
      at: '2026-12-25T12:28:36.801Z'
      event: host.protected
      level: info
      message: 'protected by token environment: it has the photos'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 31
      at: '2026-12-25T12:28:36.738Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: null
      after: null
    - id: 30
      at: '2026-12-25T12:28:36.677Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:04'
      host_id: 4
      hostname: nuc4
      operation_id: 3
      before: registered
      after: pxe_ready
    - id: 29
      at: '2026-12-25T12:28:35.443Z'
      event: host.registered
      level: info
      message: 'nuc4 registered by token environment: 02:00:00:00:01:04, NUC'
      host_id: 4
      hostname: nuc4
      operation_id: null
      before: null
      after: null
    - id: 28
      at: '2026-12-25T12:28:35.252Z'
      event: host.registered
      level: info
      message: 'nuc3 registered by token environment: 02:00:00:00:01:03, NUC'
      host_id: 3
      hostname: nuc3
      operation_id: null
      before: null
      after: null
    - id: 27
      at: '2026-12-25T12:28:34.992Z'
      event: operation.cancelled
      level: warning
      message: 'rebuild of nuc2 cancelled: cancelled by token environment'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 26
      at: '2026-12-25T12:28:34.992Z'
      event: host.broken_off
      level: info
      message: 'failed: the host boots from its local disk'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: pxe_ready
      after: failed
    - id: 25
      at: '2026-12-25T12:28:34.805Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: null
      after: null
    - id: 24
      at: '2026-12-25T12:28:34.708Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:02'
      host_id: 2
      hostname: nuc2
      operation_id: 2
      before: registered
      after: pxe_ready
    - id: 23
      at: '2026-12-25T12:28:32.645Z'
      event: host.registered
      level: info
      message: 'nuc2 registered by token environment: 02:00:00:00:01:02, NUC'
      host_id: 2
      hostname: nuc2
      operation_id: null
      before: null
      after: null
    - id: 22
      at: '2026-12-25T12:28:32.188Z'
      event: operation.done
      level: info
      message: rebuild of nuc1 done
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 21
      at: '2026-12-25T12:28:32.188Z'
      event: host.completed
      level: info
      message: nuc1 is a member of the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: joining
      after: ready
    - id: 20
      at: '2026-12-25T12:28:31.627Z'
      event: key.removed
      level: info
      message: temporary SSH key removed and verified
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 19
      at: '2026-12-25T12:28:30.566Z'
      event: join.verified
      level: info
      message: an existing member confirmed nuc1 as a member
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 18
      at: '2026-12-25T12:28:28.176Z'
      event: join.progress
      level: info
      message: stopping pve-cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 17
      at: '2026-12-25T12:28:27.897Z'
      event: join.started
      level: info
      message: 'the cluster has a new member nuc1: starting corosync'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 16
      at: '2026-12-25T12:28:26.222Z'
      event: host.join_started
      level: info
      message: joining the cluster
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: first_boot
      after: joining
    - id: 15
      at: '2026-12-25T12:28:25.227Z'
      event: profile.applied
      level: info
      message: 'data disks: no change needed'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 14
      at: '2026-12-25T12:28:24.370Z'
      event: profile.started
      level: info
      message: 'applying the profile: data disks'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 13
      at: '2026-12-25T12:28:24.140Z'
      event: host.phoned_home
      level: info
      message: the new system reported from 127.77.1.1
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installed
      after: first_boot
    - id: 12
      at: '2026-12-25T12:28:21.403Z'
      event: host.script_fetched
      level: info
      message: '127.0.0.1 fetched its boot script: local_disk'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 11
      at: '2026-12-25T12:28:21.109Z'
      event: host.install_reported
      level: info
      message: installed as nuc1.home.arpa; 3 SSH host keys pinned
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: installing
      after: installed
    - id: 10
      at: '2026-12-25T12:28:20.301Z'
      event: boot.first_boot_script
      level: info
      message: the installer fetched the first-boot script
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 9
      at: '2026-12-25T12:28:19.922Z'
      event: host.answer_sent
      level: info
      message: 'answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_booted
      after: installing
    - id: 8
      at: '2026-12-25T12:28:18.278Z'
      event: boot.initrd
      level: info
      message: 'downloaded proxmox.iso: 72 KiB in 0.008 s'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 7
      at: '2026-12-25T12:28:17.886Z'
      event: boot.kernel
      level: info
      message: 'downloaded the installer kernel: 791 bytes'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 6
      at: '2026-12-25T12:28:17.529Z'
      event: host.script_fetched
      level: info
      message: '127.0.0.1 fetched its boot script: installer'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: pxe_ready
      after: pxe_booted
    - id: 5
      at: '2026-12-25T12:28:17.159Z'
      event: host.power
      level: info
      message: 'Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: null
      after: null
    - id: 4
      at: '2026-12-25T12:28:16.921Z'
      event: host.rebuild_started
      level: info
      message: 'rebuild started by token environment: the installer will be offered to 02:00:00:00:01:01'
      host_id: 1
      hostname: nuc1
      operation_id: 1
      before: registered
      after: pxe_ready
    - id: 3
      at: '2026-12-25T12:28:14.341Z'
      event: host.registered
      level: info
      message: 'nuc1 registered by token environment: 02:00:00:00:01:01, NUC'
      host_id: 1
      hostname: nuc1
      operation_id: null
      before: null
      after: null
    - id: 2
      at: '2026-12-25T12:28:13.524Z'
      event: image.imported
      level: info
      message: token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image
      host_id: null
      hostname: ''
      operation_id: null
      before: null
      after: null
    - id: 1
      at: '2026-12-25T12:28:12.443Z'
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
      first_seen: '2026-12-25T12:28:36.878Z'
      last_seen: '2026-12-25T12:28:36.878Z'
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
      imported_at: '2026-12-25T12:28:13.524Z'
      is_default: true
      memory_needed_mib: 8192
    tools: []
    problems: []
  images/uploads:
    uploads:
    - id: 1d1bdb3ee27a349f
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
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:28:12.443+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:28:13.524+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:28:14.341+00:00','host.registered','info','nuc1 registered by token environment: 02:00:00:00:01:01, NUC',1,'nuc1',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:28:16.921+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:01',1,'nuc1',1,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:28:17.159+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-25T12:28:17.529+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'nuc1',1,'pxe_ready','pxe_booted');
  INSERT INTO "activity" VALUES(7,'2026-12-25T12:28:17.886+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-25T12:28:18.278+00:00','boot.initrd','info','downloaded proxmox.iso: 72 KiB in 0.008 s',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-25T12:28:19.922+00:00','host.answer_sent','info','answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'nuc1',1,'pxe_booted','installing');
  INSERT INTO "activity" VALUES(10,'2026-12-25T12:28:20.301+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-25T12:28:21.109+00:00','host.install_reported','info','installed as nuc1.home.arpa; 3 SSH host keys pinned',1,'nuc1',1,'installing','installed');
  INSERT INTO "activity" VALUES(12,'2026-12-25T12:28:21.403+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-25T12:28:24.140+00:00','host.phoned_home','info','the new system reported from 127.77.1.1',1,'nuc1',1,'installed','first_boot');
  INSERT INTO "activity" VALUES(14,'2026-12-25T12:28:24.370+00:00','profile.started','info','applying the profile: data disks',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-25T12:28:25.227+00:00','profile.applied','info','data disks: no change needed',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(16,'2026-12-25T12:28:26.222+00:00','host.join_started','info','joining the cluster',1,'nuc1',1,'first_boot','joining');
  INSERT INTO "activity" VALUES(17,'2026-12-25T12:28:27.897+00:00','join.started','info','the cluster has a new member nuc1: starting corosync',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(18,'2026-12-25T12:28:28.176+00:00','join.progress','info','stopping pve-cluster',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(19,'2026-12-25T12:28:30.566+00:00','join.verified','info','an existing member confirmed nuc1 as a member',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(20,'2026-12-25T12:28:31.627+00:00','key.removed','info','temporary SSH key removed and verified',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(21,'2026-12-25T12:28:32.188+00:00','host.completed','info','nuc1 is a member of the cluster',1,'nuc1',1,'joining','ready');
  INSERT INTO "activity" VALUES(22,'2026-12-25T12:28:32.188+00:00','operation.done','info','rebuild of nuc1 done',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(23,'2026-12-25T12:28:32.645+00:00','host.registered','info','nuc2 registered by token environment: 02:00:00:00:01:02, NUC',2,'nuc2',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(24,'2026-12-25T12:28:34.708+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:02',2,'nuc2',2,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(25,'2026-12-25T12:28:34.805+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(26,'2026-12-25T12:28:34.992+00:00','host.broken_off','info','failed: the host boots from its local disk',2,'nuc2',2,'pxe_ready','failed');
  INSERT INTO "activity" VALUES(27,'2026-12-25T12:28:34.992+00:00','operation.cancelled','warning','rebuild of nuc2 cancelled: cancelled by token environment',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(28,'2026-12-25T12:28:35.252+00:00','host.registered','info','nuc3 registered by token environment: 02:00:00:00:01:03, NUC',3,'nuc3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(29,'2026-12-25T12:28:35.443+00:00','host.registered','info','nuc4 registered by token environment: 02:00:00:00:01:04, NUC',4,'nuc4',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(30,'2026-12-25T12:28:36.677+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:04',4,'nuc4',3,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(31,'2026-12-25T12:28:36.738+00:00','host.power','info','Action needed: start or restart the machine by hand, and choose network boot (F12 on most machines)',4,'nuc4',3,NULL,NULL);
  INSERT INTO "activity" VALUES(32,'2026-12-25T12:28:36.801+00:00','host.protected','info','protected by token environment: it has the photos',1,'nuc1',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(33,'2026-12-25T12:28:37.903+00:00','machine.sighted','info','unknown machine 02:00:00:00:01:09 at 127.0.0.1: requested an iPXE script',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(34,'2026-12-25T12:28:43.429+00:00','access.token_created','info','token valid with the role operate created by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(35,'2026-12-25T12:28:50.098+00:00','access.token_created','info','token revoked with the role operate created by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(36,'2026-12-25T12:28:56.857+00:00','access.token_revoked','info','token revoked revoked by root',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(37,'2026-12-25T12:29:09.241+00:00','access.signed_in','info','browser session 1 signed in with the role admin from 127.0.0.1 (unknown browser)',NULL,'',NULL,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','01:F3:92:DD:1E:94:64:1E:59:96:B4:6D:65:78:AF:62:87:0F:80:A5:21:78:EA:39:01:AE:25:AA:24:E3:09:B5','[]','2026-12-25T12:28:29.728+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','6B:49:61:75:10:29:A2:6F:E8:6E:A0:22:A1:B2:D1:1E:19:A6:96:A0:29:D0:FC:E4:9B:2F:90:B0:EF:1E:02:3F','[]','2026-12-25T12:28:29.728+00:00');
  INSERT INTO "cluster_members" VALUES('nuc1','127.77.1.1','37:3F:B2:3C:36:81:54:79:46:12:0B:5A:69:D0:26:14:EE:9A:8F:6B:EA:C1:B8:EA:AF:08:D8:09:D4:11:9C:40','[]','2026-12-25T12:28:29.728+00:00');
  INSERT INTO "hardware" VALUES(1,'2026-12-25T12:28:24.140+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": ""}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false}');
  INSERT INTO "hardware_history" VALUES(1,1,'2026-12-25T12:28:24.140+00:00','2026-12-25T12:28:24.140+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": ""}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false}');
  INSERT INTO "hosts" VALUES(1,'nuc1','02:00:00:00:01:01','nuc','{}','ready','2026-12-25T12:28:32.188+00:00','2026-12-25T12:28:14.341+00:00','127.77.1.1','9f1c2b00-5d3a-4c86-9be1-020000000101','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBBe2L+EFT3iLK9PCqcnX7iHZ4jwJyV9wSiXAmUZVEYuS1YDFZthIld+EWLe6UHc41kvTAlUJ8dVleUNjf1c1FMk=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILe1VaApF46yflNrZD1NcSIEknd5ACkUmSsr03KdDzwN", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQDfdS/blv2p82CBiIExttVL7F1+17AVzw0SHioXYjxhuODmivPcIRsA6nrr+pCJ1TKbKkhq6V81VAcYGJfDqzuC3eZZmRDesp4YE40W6DJnXN7drW5crvwKOTK1tVlbrOQTsqpRKKr0BMs1gahYNBZpBDaYLlUJDV1OwVBB8G218w=="]',32256,NULL,'it has the photos');
  INSERT INTO "hosts" VALUES(2,'nuc2','02:00:00:00:01:02','nuc','{}','failed','2026-12-25T12:28:34.992+00:00','2026-12-25T12:28:32.645+00:00',NULL,NULL,'[]',NULL,NULL,'');
  INSERT INTO "hosts" VALUES(3,'nuc3','02:00:00:00:01:03','nuc','{"address": {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.53"}, "filesystem": "zfs", "raid": "raid1", "disks": ["/dev/sda", "/dev/sdb"], "timezone": "Europe/Vienna", "keyboard": "de", "country": "at", "mailto": "root@example.org", "domain": "example.org", "discovery": "boot-server", "local_boot": "sanboot", "loader": "ipxe.efi", "links": ["198.51.100.13"], "nodeid": 1, "profile": {"packages": ["htop"]}}','registered','2026-12-25T12:28:35.252+00:00','2026-12-25T12:28:35.252+00:00',NULL,NULL,'[]',NULL,NULL,'');
  INSERT INTO "hosts" VALUES(4,'nuc4','02:00:00:00:01:04','nuc','{}','pxe_ready','2026-12-25T12:28:36.677+00:00','2026-12-25T12:28:35.443+00:00',NULL,NULL,'[]',NULL,'2026-12-25T13:13:36.677+00:00','');
  INSERT INTO "identities" VALUES(1,'{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000101", "serials": ["G6AN000101", "BTAN000101"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101", "wwn": "eui.0025380001010001", "wwn_id": "", "firmware": ""}]}',1,NULL);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000102"], "product": "", "links": [], "disks": []}',1,NULL);
  INSERT INTO "identities" VALUES(3,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL);
  INSERT INTO "identities" VALUES(4,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-25T12:28:13.524+00:00',1);
  INSERT INTO "locks" VALUES('host/4',3,'2026-12-25T12:28:36.677+00:00');
  INSERT INTO "operations" VALUES(1,1,'nuc1','rebuild','token environment','2026-12-25T12:28:16.921+00:00','done','','2026-12-25T12:28:32.188+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGstiOiJa4DaIoeLb2WGN//K8qVxViszy6k4xnFIC4fc provd-operation-1',NULL,NULL,'2026-12-25T12:28:19.922+00:00',NULL,1,'02:00:00:00:01:01',1,'[]','[]','',0,'done');
  INSERT INTO "operations" VALUES(2,2,'nuc2','rebuild','token environment','2026-12-25T12:28:34.708+00:00','cancelled','cancelled by token environment','2026-12-25T12:28:34.992+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIC0qfWaz+PMgZw9W0kv5WNLKA2AxXEW+tEGKxwPk3UNz provd-operation-2',NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,'cancelled');
  INSERT INTO "operations" VALUES(3,4,'nuc4','rebuild','token environment','2026-12-25T12:28:36.677+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIG47nrutCEARNRUEaT8ZGJA5pw7+6sCwooqz+PEeyXfF provd-operation-3',X'B522FBE41CB7D0EC12388C445B7A853086536C23DA394371833CFD28BB081854370CBC7A1F6D05336252C1C0A8BF8097C615D62DCDBA746DD4370E39FBB990DBE77AEBB6C96E8A1F',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "profile_steps" VALUES(1,'data disks','first_boot','done','no change needed');
  INSERT INTO "sessions" VALUES(1,X'BBE9F9419CB75324782F427D0FB37AF02F9ABF91AA8CEFB382AADB9B5AD64AE2','','admin','127.0.0.1','unknown browser','2026-12-25T12:29:09.241+00:00','2026-12-25T12:29:09.241+00:00');
  INSERT INTO "sightings" VALUES('02:00:00:00:01:09','127.0.0.1','requested an iPXE script','2026-12-25T12:28:36.878+00:00','2026-12-25T12:28:36.878+00:00',1,'',0,'');
  INSERT INTO "sign_in_links" VALUES(X'74B2E1A36AB4511D23279E5277E2FE3F165A6AC1B1995605303D88C9C8046D46','2026-12-25T12:28:13.042+00:00','2026-12-26T12:28:13.042+00:00',NULL,'','admin');
  INSERT INTO "sign_in_links" VALUES(X'A47A74A7751CA5EAE3FB97DEBF66B1B309FCD00F4CF38026EA7446FE58AB0734','2026-12-25T12:29:02.464+00:00','2026-12-25T12:44:02.464+00:00','2026-12-25T12:29:09.241+00:00','','admin');
  INSERT INTO "sign_in_links" VALUES(X'8E279386DFBE7AF64FF91EDBACF75381514B531F9ED9E7A2582E5F02A21CEA39','2026-12-25T12:29:07.506+00:00','2026-12-25T12:44:07.506+00:00',NULL,'','admin');
  INSERT INTO "tokens" VALUES(1,'environment',X'024B40AD3357F070262380735F84602FB64DF53182C82F8F0A84E1A76D693C8F','2026-12-25T12:28:12.443+00:00','2026-12-25T12:29:14.709+00:00',NULL,'admin',NULL);
  INSERT INTO "tokens" VALUES(2,'valid',X'35190183CD5F3A37CE6B12769FBC967E7D5BC69E28E5E6BAD81BF4BC58C8B1B1','2026-12-25T12:28:43.429+00:00',NULL,NULL,'operate',NULL);
  INSERT INTO "tokens" VALUES(3,'revoked',X'18DA83E00AE091D98F4227F982F31478713D398ABDE73D04083E2DD7C4519B1B','2026-12-25T12:28:50.098+00:00',NULL,'2026-12-25T12:28:56.857+00:00','operate',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',3);
  INSERT INTO "sqlite_sequence" VALUES('sessions',1);
  INSERT INTO "sqlite_sequence" VALUES('tokens',3);
  INSERT INTO "sqlite_sequence" VALUES('activity',37);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',4);
