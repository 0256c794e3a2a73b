at: 1798202255
members:
- pve1
- pve2
- nuc1
guests: {}
maintenance: []
access:
  valid: provd_I0VoBYVwhuuEq-v3Y8CMlnosDk0VyP-EdvAq1Mro6CY
  revoked: provd_7EMEeF36jv8T1fxsBDEeV3lP01Bsm1VXK7GoohCH21Y
  link: yv1OwJSaJVbjNfx4uuWEVN-2383pNzsWIx8B6_WdJFE
  cookie: provd_session=ulH1z9tOL1G3vVfg0EBnUrbIWtJzMUrGZdrsF-XTmKI
lists:
  hosts:
    hosts:
    - attention: null
      builds:
      - finished_at: '2026-12-25T12:34:59.086Z'
        id: 1
        kind: rebuild
        outcome: done
        started_at: '2026-12-25T12:34:25.384Z'
      expected: null
      expected_by: null
      hardware_id: 9f1c2b00-5d3a-4c86-9be1-020000000101
      hostname: nuc1
      id: 1
      inventory_pending: false
      ip: 127.77.1.1
      mac: 02:00:00:00:01:01
      memory_mib: null
      operation_id: null
      options: {}
      registered_at: '2026-12-25T12:34:20.193Z'
      retry_until: null
      server_type: nuc
      state: ready
      state_since: '2026-12-25T12:34:59.086Z'
      usual: null
    - attention: failed
      builds:
      - finished_at: '2026-12-25T12:35:02.483Z'
        id: 2
        kind: rebuild
        outcome: cancelled
        started_at: '2026-12-25T12:35:02.299Z'
      expected: null
      expected_by: null
      hardware_id: null
      hostname: nuc2
      id: 2
      inventory_pending: false
      ip: null
      mac: 02:00:00:00:01:02
      memory_mib: null
      operation_id: null
      options: {}
      registered_at: '2026-12-25T12:34:59.381Z'
      retry_until: null
      server_type: nuc
      state: failed
      state_since: '2026-12-25T12:35:02.483Z'
      usual: null
    - attention: null
      builds: []
      expected: null
      expected_by: null
      hardware_id: null
      hostname: nuc3
      id: 3
      inventory_pending: false
      ip: null
      mac: 02:00:00:00:01:03
      memory_mib: null
      operation_id: null
      options:
        address:
          cidr: 192.0.2.13/24
          dns: 192.0.2.53
          gateway: 192.0.2.1
        country: at
        discovery: boot-server
        disks:
        - /dev/sda
        - /dev/sdb
        domain: example.org
        filesystem: zfs
        keyboard: de
        links:
        - 198.51.100.13
        loader: ipxe.efi
        local_boot: sanboot
        mailto: root@example.org
        nodeid: 1
        raid: raid1
        timezone: Europe/Vienna
      registered_at: '2026-12-25T12:35:02.756Z'
      retry_until: null
      server_type: nuc
      state: registered
      state_since: '2026-12-25T12:35:02.756Z'
      usual: null
    - attention: late
      builds:
      - finished_at: null
        id: 3
        kind: rebuild
        outcome: null
        started_at: '2026-12-25T12:35:05.787Z'
      expected: the machine to boot from the network and fetch its boot script
      expected_by: '2026-12-25T13:07:33.463Z'
      hardware_id: null
      hostname: nuc4
      id: 4
      inventory_pending: false
      ip: null
      mac: 02:00:00:00:01:04
      memory_mib: null
      operation_id: 3
      options: {}
      registered_at: '2026-12-25T12:35:02.977Z'
      retry_until: null
      server_type: nuc
      state: pxe_ready
      state_since: '2026-12-25T12:35:05.787Z'
      usual:
        before_seconds: 0
        samples: 1
        state_seconds: 0.525
        total_seconds: 33.702
  operations:
    operations:
    - active: true
      detail: ''
      finished_at: null
      host_id: 4
      hostname: nuc4
      id: 3
      kind: rebuild
      outcome: null
      started_at: '2026-12-25T12:35:05.787Z'
      started_by: token environment
    - active: false
      detail: cancelled by token environment
      finished_at: '2026-12-25T12:35:02.483Z'
      host_id: 2
      hostname: nuc2
      id: 2
      kind: rebuild
      outcome: cancelled
      started_at: '2026-12-25T12:35:02.299Z'
      started_by: token environment
    - active: false
      detail: ''
      finished_at: '2026-12-25T12:34:59.086Z'
      host_id: 1
      hostname: nuc1
      id: 1
      kind: rebuild
      outcome: done
      started_at: '2026-12-25T12:34:25.384Z'
      started_by: token environment
  activity?limit=1000:
    activity:
    - after: null
      at: '2026-12-25T12:37:34.483Z'
      before: null
      event: host.wake
      host_id: 4
      hostname: nuc4
      id: 29
      level: info
      message: please power it on and choose network boot
      operation_id: 3
    - after: null
      at: '2026-12-25T12:35:05.917Z'
      before: null
      event: machine.sighted
      host_id: null
      hostname: ''
      id: 28
      level: info
      message: 'unknown machine 02:00:00:00:01:09 at 127.0.0.1: asked for an iPXE script'
      operation_id: null
    - after: null
      at: '2026-12-25T12:35:05.852Z'
      before: null
      event: host.wake
      host_id: 4
      hostname: nuc4
      id: 27
      level: info
      message: please power it on and choose network boot
      operation_id: 3
    - after: pxe_ready
      at: '2026-12-25T12:35:05.787Z'
      before: registered
      event: host.rebuild_started
      host_id: 4
      hostname: nuc4
      id: 26
      level: info
      message: 'rebuild asked for by token environment: the installer will be offered to 02:00:00:00:01:04'
      operation_id: 3
    - after: null
      at: '2026-12-25T12:35:02.977Z'
      before: null
      event: host.registered
      host_id: 4
      hostname: nuc4
      id: 25
      level: info
      message: 'nuc4 registered by token environment: 02:00:00:00:01:04, NUC'
      operation_id: null
    - after: null
      at: '2026-12-25T12:35:02.756Z'
      before: null
      event: host.registered
      host_id: 3
      hostname: nuc3
      id: 24
      level: info
      message: 'nuc3 registered by token environment: 02:00:00:00:01:03, NUC'
      operation_id: null
    - after: null
      at: '2026-12-25T12:35:02.483Z'
      before: null
      event: operation.cancelled
      host_id: 2
      hostname: nuc2
      id: 23
      level: warning
      message: 'rebuild of nuc2 cancelled: cancelled by token environment'
      operation_id: 2
    - after: failed
      at: '2026-12-25T12:35:02.483Z'
      before: pxe_ready
      event: host.broken_off
      host_id: 2
      hostname: nuc2
      id: 22
      level: info
      message: 'given up: it boots its own disk from here on'
      operation_id: 2
    - after: null
      at: '2026-12-25T12:35:02.369Z'
      before: null
      event: host.wake
      host_id: 2
      hostname: nuc2
      id: 21
      level: info
      message: please power it on and choose network boot
      operation_id: 2
    - after: pxe_ready
      at: '2026-12-25T12:35:02.299Z'
      before: registered
      event: host.rebuild_started
      host_id: 2
      hostname: nuc2
      id: 20
      level: info
      message: 'rebuild asked for by token environment: the installer will be offered to 02:00:00:00:01:02'
      operation_id: 2
    - after: null
      at: '2026-12-25T12:34:59.381Z'
      before: null
      event: host.registered
      host_id: 2
      hostname: nuc2
      id: 19
      level: info
      message: 'nuc2 registered by token environment: 02:00:00:00:01:02, NUC'
      operation_id: null
    - after: null
      at: '2026-12-25T12:34:59.086Z'
      before: null
      event: operation.done
      host_id: 1
      hostname: nuc1
      id: 18
      level: info
      message: rebuild of nuc1 done
      operation_id: 1
    - after: ready
      at: '2026-12-25T12:34:59.086Z'
      before: joining
      event: host.completed
      host_id: 1
      hostname: nuc1
      id: 17
      level: info
      message: nuc1 is a member of the cluster
      operation_id: 1
    - after: null
      at: '2026-12-25T12:34:59.076Z'
      before: null
      event: rebuild.note
      host_id: 1
      hostname: nuc1
      id: 16
      level: info
      message: 'the temporary key is gone: the host refuses it'
      operation_id: 1
    - after: null
      at: '2026-12-25T12:34:54.443Z'
      before: null
      event: rebuild.note
      host_id: 1
      hostname: nuc1
      id: 15
      level: info
      message: 'pvecm: asking the cluster for a place'
      operation_id: 1
    - after: null
      at: '2026-12-25T12:34:53.017Z'
      before: null
      event: rebuild.note
      host_id: 1
      hostname: nuc1
      id: 14
      level: info
      message: asked pve1 (127.77.0.1) to take nuc1 into the cluster
      operation_id: 1
    - after: joining
      at: '2026-12-25T12:34:50.033Z'
      before: first_boot
      event: host.join_started
      host_id: 1
      hostname: nuc1
      id: 13
      level: info
      message: its turn to join the cluster
      operation_id: 1
    - after: first_boot
      at: '2026-12-25T12:34:48.308Z'
      before: installed
      event: host.phoned_home
      host_id: 1
      hostname: nuc1
      id: 12
      level: info
      message: called home from 127.77.1.1
      operation_id: 1
    - after: installed
      at: '2026-12-25T12:34:42.882Z'
      before: installed
      event: host.script_fetched
      host_id: 1
      hostname: nuc1
      id: 11
      level: info
      message: '127.0.0.1 fetched its boot script: local_disk (nothing changes: installed)'
      operation_id: 1
    - after: installed
      at: '2026-12-25T12:34:42.629Z'
      before: installing
      event: host.install_reported
      host_id: 1
      hostname: nuc1
      id: 10
      level: info
      message: installed as nuc1.home.arpa; its SSH host keys are pinned
      operation_id: 1
    - after: null
      at: '2026-12-25T12:34:28.899Z'
      before: null
      event: boot.first_boot_script
      host_id: 1
      hostname: nuc1
      id: 9
      level: info
      message: the installer fetched the first-boot script
      operation_id: 1
    - after: installing
      at: '2026-12-25T12:34:28.198Z'
      before: pxe_booted
      event: host.answer_sent
      host_id: 1
      hostname: nuc1
      id: 8
      level: info
      message: 'answer sent to 127.0.0.1: NUC13ANHi5, pve 9.2'
      operation_id: 1
    - after: null
      at: '2026-12-25T12:34:26.924Z'
      before: null
      event: boot.initrd
      host_id: 1
      hostname: nuc1
      id: 7
      level: info
      message: 'read proxmox.iso: 788 KiB in 0.018 s'
      operation_id: 1
    - after: null
      at: '2026-12-25T12:34:26.369Z'
      before: null
      event: boot.kernel
      host_id: 1
      hostname: nuc1
      id: 6
      level: info
      message: 'read the installer''s kernel: 48.8 KiB'
      operation_id: 1
    - after: pxe_booted
      at: '2026-12-25T12:34:25.909Z'
      before: pxe_ready
      event: host.script_fetched
      host_id: 1
      hostname: nuc1
      id: 5
      level: info
      message: '127.0.0.1 fetched its boot script: installer'
      operation_id: 1
    - after: null
      at: '2026-12-25T12:34:25.568Z'
      before: null
      event: host.wake
      host_id: 1
      hostname: nuc1
      id: 4
      level: info
      message: please power it on and choose network boot
      operation_id: 1
    - after: pxe_ready
      at: '2026-12-25T12:34:25.384Z'
      before: registered
      event: host.rebuild_started
      host_id: 1
      hostname: nuc1
      id: 3
      level: info
      message: 'rebuild asked for by token environment: the installer will be offered to 02:00:00:00:01:01'
      operation_id: 1
    - after: null
      at: '2026-12-25T12:34:20.193Z'
      before: null
      event: host.registered
      host_id: 1
      hostname: nuc1
      id: 2
      level: info
      message: 'nuc1 registered by token environment: 02:00:00:00:01:01, NUC'
      operation_id: null
    - after: null
      at: '2026-12-25T12:34:19.165Z'
      before: null
      event: image.imported
      host_id: null
      hostname: ''
      id: 1
      level: info
      message: 'token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB): it is the default now'
      operation_id: null
  sightings:
    sightings:
    - address: 127.0.0.1
      firmware: ''
      first_seen: '2026-12-25T12:35:05.917Z'
      ignored: false
      last_seen: '2026-12-25T12:35:05.917Z'
      mac: 02:00:00:00:01:09
      times: 1
      vendor: locally administered
      via: asked for an iPXE script
  images:
    images:
    - id: 1
      imported_at: '2026-12-25T12:34:19.165Z'
      is_default: true
      memory_needed_mib: 8192
      name: proxmox-ve_9.2-1
      product: pve
      release: 9.2-1
      sha256: 799f3390555ee4204eaf9628a558adf25e9e8b329a408c84ca5637154482be02
      size: 802816
    problems: []
  images/uploads:
    uploads:
    - complete: false
      id: 73a29d6510f951ad
      image_name: null
      job_id: null
      largest_chunk: 1048576
      name: new.iso
      offset: 0
      sha256: null
      size: 1048576
      started_by: token environment
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:34:19.165+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB): it is the default now',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:34:20.193+00:00','host.registered','info','nuc1 registered by token environment: 02:00:00:00:01:01, NUC',1,'nuc1',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:34:25.384+00:00','host.rebuild_started','info','rebuild asked for by token environment: the installer will be offered to 02:00:00:00:01:01',1,'nuc1',1,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:34:25.568+00:00','host.wake','info','please power it on and choose network boot',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:34:25.909+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'nuc1',1,'pxe_ready','pxe_booted');
  INSERT INTO "activity" VALUES(6,'2026-12-25T12:34:26.369+00:00','boot.kernel','info','read the installer''s kernel: 48.8 KiB',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-25T12:34:26.924+00:00','boot.initrd','info','read proxmox.iso: 788 KiB in 0.018 s',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-25T12:34:28.198+00:00','host.answer_sent','info','answer sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'nuc1',1,'pxe_booted','installing');
  INSERT INTO "activity" VALUES(9,'2026-12-25T12:34:28.899+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-25T12:34:42.629+00:00','host.install_reported','info','installed as nuc1.home.arpa; its SSH host keys are pinned',1,'nuc1',1,'installing','installed');
  INSERT INTO "activity" VALUES(11,'2026-12-25T12:34:42.882+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk (nothing changes: installed)',1,'nuc1',1,'installed','installed');
  INSERT INTO "activity" VALUES(12,'2026-12-25T12:34:48.308+00:00','host.phoned_home','info','called home from 127.77.1.1',1,'nuc1',1,'installed','first_boot');
  INSERT INTO "activity" VALUES(13,'2026-12-25T12:34:50.033+00:00','host.join_started','info','its turn to join the cluster',1,'nuc1',1,'first_boot','joining');
  INSERT INTO "activity" VALUES(14,'2026-12-25T12:34:53.017+00:00','rebuild.note','info','asked pve1 (127.77.0.1) to take nuc1 into the cluster',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-25T12:34:54.443+00:00','rebuild.note','info','pvecm: asking the cluster for a place',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(16,'2026-12-25T12:34:59.076+00:00','rebuild.note','info','the temporary key is gone: the host refuses it',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(17,'2026-12-25T12:34:59.086+00:00','host.completed','info','nuc1 is a member of the cluster',1,'nuc1',1,'joining','ready');
  INSERT INTO "activity" VALUES(18,'2026-12-25T12:34:59.086+00:00','operation.done','info','rebuild of nuc1 done',1,'nuc1',1,NULL,NULL);
  INSERT INTO "activity" VALUES(19,'2026-12-25T12:34:59.381+00:00','host.registered','info','nuc2 registered by token environment: 02:00:00:00:01:02, NUC',2,'nuc2',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(20,'2026-12-25T12:35:02.299+00:00','host.rebuild_started','info','rebuild asked for by token environment: the installer will be offered to 02:00:00:00:01:02',2,'nuc2',2,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(21,'2026-12-25T12:35:02.369+00:00','host.wake','info','please power it on and choose network boot',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(22,'2026-12-25T12:35:02.483+00:00','host.broken_off','info','given up: it boots its own disk from here on',2,'nuc2',2,'pxe_ready','failed');
  INSERT INTO "activity" VALUES(23,'2026-12-25T12:35:02.483+00:00','operation.cancelled','warning','rebuild of nuc2 cancelled: cancelled by token environment',2,'nuc2',2,NULL,NULL);
  INSERT INTO "activity" VALUES(24,'2026-12-25T12:35:02.756+00:00','host.registered','info','nuc3 registered by token environment: 02:00:00:00:01:03, NUC',3,'nuc3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(25,'2026-12-25T12:35:02.977+00:00','host.registered','info','nuc4 registered by token environment: 02:00:00:00:01:04, NUC',4,'nuc4',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(26,'2026-12-25T12:35:05.787+00:00','host.rebuild_started','info','rebuild asked for by token environment: the installer will be offered to 02:00:00:00:01:04',4,'nuc4',3,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(27,'2026-12-25T12:35:05.852+00:00','host.wake','info','please power it on and choose network boot',4,'nuc4',3,NULL,NULL);
  INSERT INTO "activity" VALUES(28,'2026-12-25T12:35:05.917+00:00','machine.sighted','info','unknown machine 02:00:00:00:01:09 at 127.0.0.1: asked for an iPXE script',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(29,'2026-12-25T12:37:34.483+00:00','host.wake','info','please power it on and choose network boot',4,'nuc4',3,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','64:9C:2F:E9:E4:FB:C0:CC:1B:A3:A6:4B:53:51:D7:21:6D:39:49:EE:90:FE:FB:9D:1C:01:37:62:0B:4C:2C:6A','[]','2026-12-25T12:34:56.227+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','39:E9:28:3F:20:0E:9F:02:08:E1:3A:7A:3C:4C:ED:27:E5:30:47:79:A2:41:E6:20:64:E6:AB:28:F7:6C:14:D1','[]','2026-12-25T12:34:56.227+00:00');
  INSERT INTO "cluster_members" VALUES('nuc1','127.77.1.1','E1:28:91:59:CF:22:6C:2F:A1:B4:24:9D:E1:DD:C2:19:00:21:85:2D:C6:93:4D:CA:6B:3E:1C:C2:28:B4:10:1C','[]','2026-12-25T12:34:56.227+00:00');
  INSERT INTO "hardware" VALUES(1,'2026-12-25T12:34:42.629+00:00','{"identity": "7240c2a4a3d548141250188cdbe3412b", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:01"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:01"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000101", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000101", "wwn": "eui.0025380001010001", "wwn_id": ""}]}');
  INSERT INTO "hosts" VALUES(1,'nuc1','02:00:00:00:01:01','nuc','{}','ready','2026-12-25T12:34:59.086+00:00','2026-12-25T12:34:20.193+00:00','127.77.1.1','9f1c2b00-5d3a-4c86-9be1-020000000101','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBGfSuI28nOyQVRM3RrIuhYdD6tXbITxsPrUeONQnbm2+80eT+r5X0qAjRFl6ClIOirUonT8lOLi8GCbzcrNqAhA=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAII5S+an3IuPqjN2zeazvhZqfUIyJUCJw+Z2hrVjDL2vs", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQDAEANW0RMkLwRSyTNG7l7S8eFY03pel4P/THcWccqa9nM0X2jNrzqHoexni353DE4LDWKN7iJGaRSGQvly6Ky/aIrhQY9T/jyXEcis+ebbL+Y4uiNOFUojBeFYObOQ23in6SpyuNKbKg+qreQ2oEcHm6EvgcWZTKWOPNgBaSb7eTx/t0AyZnSZBaDZ2bk/gbs6PwXG1TaNGyzxlRf5a/34jISMi7xYkvey4wSQ0dJgGbt6DFOtLazMTKgQpP8ZugRuLosq9OHp7AAF+cE5Y5/uCcWGNammEJ9QVoQcDl9SU8+3rnClc2voiSsPCtwKOoCV14w1Siw3nMhPPs+NMw//"]',NULL);
  INSERT INTO "hosts" VALUES(2,'nuc2','02:00:00:00:01:02','nuc','{}','failed','2026-12-25T12:35:02.483+00:00','2026-12-25T12:34:59.381+00:00',NULL,NULL,'[]',NULL);
  INSERT INTO "hosts" VALUES(3,'nuc3','02:00:00:00:01:03','nuc','{"address": {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.53"}, "filesystem": "zfs", "raid": "raid1", "disks": ["/dev/sda", "/dev/sdb"], "timezone": "Europe/Vienna", "keyboard": "de", "country": "at", "mailto": "root@example.org", "domain": "example.org", "discovery": "boot-server", "local_boot": "sanboot", "loader": "ipxe.efi", "links": ["198.51.100.13"], "nodeid": 1}','registered','2026-12-25T12:35:02.756+00:00','2026-12-25T12:35:02.756+00:00',NULL,NULL,'[]',NULL);
  INSERT INTO "hosts" VALUES(4,'nuc4','02:00:00:00:01:04','nuc','{}','pxe_ready','2026-12-25T12:35:05.787+00:00','2026-12-25T12:35:02.977+00:00',NULL,NULL,'[]',NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','799f3390555ee4204eaf9628a558adf25e9e8b329a408c84ca5637154482be02',802816,802816,'48b717bb0c46a8e7b99a433f977a857943744fd53f9967fd2569f18a10a5d77c','2026-12-25T12:34:19.165+00:00',1);
  INSERT INTO "locks" VALUES('host/4',3,'2026-12-25T12:35:05.787+00:00');
  INSERT INTO "operations" VALUES(1,1,'nuc1','rebuild','token environment','2026-12-25T12:34:25.384+00:00','done','','2026-12-25T12:34:59.086+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJE5JIPcJvs4Y3KMhSGarBFIShqh4GQmjIxcKHOddsgg provd-operation-1',NULL,NULL,NULL,'2026-12-25T12:34:28.198+00:00',NULL,1,'02:00:00:00:01:01',1);
  INSERT INTO "operations" VALUES(2,2,'nuc2','rebuild','token environment','2026-12-25T12:35:02.299+00:00','cancelled','cancelled by token environment','2026-12-25T12:35:02.483+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMGGqIGdZmTsbI6JIxgbASciPTjZOik2Paiuaf9i4hU3 provd-operation-2',NULL,NULL,NULL,NULL,NULL,0,NULL,1);
  INSERT INTO "operations" VALUES(3,4,'nuc4','rebuild','token environment','2026-12-25T12:35:05.787+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEJTB55i8ErtOzUpHcpGJ3S5bszDaGgWgOzbPYGhMQzX provd-operation-3',X'64599E1C5B7B1513EE83CC1DA3DB8BE2C422331E9A6589539B3B6531144417BCDEA5D9CEFF07E32658F5B23D0FA50472BCCB29C68863398AD20F4FF63577B37F48787B8B082E6D39',NULL,NULL,NULL,NULL,0,NULL,1);
  INSERT INTO "sessions" VALUES(X'F8B171EB07B24C63F91E0DDCD4DF6C36180952F91608F49320D82ED965E053C8','2026-12-25T12:37:13.026+00:00','2026-12-25T12:37:13.026+00:00');
  INSERT INTO "sightings" VALUES('02:00:00:00:01:09','127.0.0.1','asked for an iPXE script','2026-12-25T12:35:05.917+00:00','2026-12-25T12:35:05.917+00:00',1,'',0);
  INSERT INTO "sign_in_links" VALUES(X'3300660E53000C95E8ED14FB6FE01046D463CD884AFFE869FAB6BAE6C6997698','2026-12-25T12:34:15.474+00:00','2026-12-26T12:34:15.474+00:00',NULL);
  INSERT INTO "sign_in_links" VALUES(X'6FA1E1F449040D853D7E0175B37ACB0A76ED2756ABD9B493625048D8AD50704D','2026-12-25T12:36:34.402+00:00','2026-12-25T12:51:34.402+00:00','2026-12-25T12:37:13.026+00:00');
  INSERT INTO "sign_in_links" VALUES(X'608954ABD3A9C80263F2F55880B01E8451311290306CCCAA5D6DC70B1942AF96','2026-12-25T12:37:05.523+00:00','2026-12-25T12:52:05.523+00:00',NULL);
  INSERT INTO "tokens" VALUES(1,'environment',X'428F959768D84666A91608AF00BC45F9F4F261BB45E9CB87637796DF1A83E573','2026-12-25T12:34:15.442+00:00','2026-12-25T12:37:34.552+00:00',NULL);
  INSERT INTO "tokens" VALUES(2,'valid',X'A7B6A7C653153975EABDF95DED78972998A35305A5A1253E98498B8DB6FC3317','2026-12-25T12:35:26.095+00:00',NULL,NULL);
  INSERT INTO "tokens" VALUES(3,'revoked',X'B4A8EC155739DC5FB00988A503F4287FD9EF820205BB7449FEBA1C7DD6B78045','2026-12-25T12:35:47.962+00:00',NULL,'2026-12-25T12:36:11.545+00:00');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',3);
  INSERT INTO "sqlite_sequence" VALUES('tokens',3);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',29);
  INSERT INTO "sqlite_sequence" VALUES('hosts',4);
