at: 1798202522
members:
- pve1
- pve2
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:41:48.718+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB): it is the default now',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:41:48.791+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:41:50.203+00:00','host.rebuild_started','info','rebuild asked for by token environment: the installer will be offered to 02:00:00:00:01:03',1,'pve3',1,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:41:50.273+00:00','host.wake','info','please power it on and choose network boot',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:41:50.687+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'pve3',1,'pxe_ready','pxe_booted');
  INSERT INTO "activity" VALUES(6,'2026-12-25T12:41:50.755+00:00','boot.kernel','info','read the installer''s kernel: 48.8 KiB',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-25T12:41:50.799+00:00','boot.initrd','info','read proxmox.iso: 788 KiB in 0.003 s',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-25T12:41:51.477+00:00','host.answer_sent','info','answer sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'pve3',1,'pxe_booted','installing');
  INSERT INTO "activity" VALUES(9,'2026-12-25T12:41:51.662+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-25T12:41:54.283+00:00','host.install_reported','info','installed as pve3.home.arpa; its SSH host keys are pinned',1,'pve3',1,'installing','installed');
  INSERT INTO "activity" VALUES(11,'2026-12-25T12:41:55.027+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk (nothing changes: installed)',1,'pve3',1,'installed','installed');
  INSERT INTO "activity" VALUES(12,'2026-12-25T12:41:57.751+00:00','host.phoned_home','info','called home from 127.77.1.3',1,'pve3',1,'installed','first_boot');
  INSERT INTO "activity" VALUES(13,'2026-12-25T12:41:59.266+00:00','host.join_started','info','its turn to join the cluster',1,'pve3',1,'first_boot','joining');
  INSERT INTO "activity" VALUES(14,'2026-12-25T12:42:00.754+00:00','rebuild.note','info','asked pve1 (127.77.0.1) to take pve3 into the cluster',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-25T12:42:02.734+00:00','host.broken_off','info','given up: it boots its own disk from here on',1,'pve3',1,'joining','failed');
  INSERT INTO "activity" VALUES(16,'2026-12-25T12:42:02.734+00:00','operation.failed','error','rebuild of pve3 failed: pvecm add ended without a word; “Retry from join” on its page cleans up on both sides and joins again, without a new installation',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(17,'2026-12-25T12:42:02.854+00:00','host.rejoin_started','info','token environment wants the join tried again, as it is installed',1,'pve3',2,'failed','first_boot');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','14:39:D3:E0:91:17:BF:00:8C:3C:94:B1:B2:14:BE:5C:ED:ED:16:80:73:8F:52:7B:B8:A6:3A:CD:9E:65:B0:64','[]','2026-12-25T12:41:49.149+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','AD:26:1B:CE:81:49:AA:AA:19:06:88:E2:71:0B:00:C0:5D:DC:EA:E1:EA:88:5B:01:C2:10:DF:6C:1F:AC:46:41','[]','2026-12-25T12:41:49.149+00:00');
  INSERT INTO "hardware" VALUES(1,'2026-12-25T12:41:54.283+00:00','{"identity": "2b0ea56a47429ead0c6da4c3f3d1dc38", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103", "wwn": "eui.0025380001030001", "wwn_id": ""}]}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','first_boot','2026-12-25T12:42:02.854+00:00','2026-12-25T12:41:48.791+00:00','127.77.1.3','9f1c2b00-5d3a-4c86-9be1-020000000103','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBMwH5Q9RB2yU1FfyBUuGh6xD2Q83xTzDntC6C6uLnxzcBLatSWWbimZ8zGZ25ZpCICdBorEsCw1xdxEukfskJHY=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIM+dV5ndsSQ1K0CIX5ewHe/Jl1bCCBQCxZSqqUPZiCZB", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQCrLDrpHxTdAWDBQMxF4QKPWyHb7ttKrrNupD4OHaHF27dv3D6+AXdNlwoL87K+x0nMm71xqszlYPcsKCHW/ysvRsIWgWyZQfM/UJlpQGOn/EjT0nY/yf38vdPi3B2XRAQgIoQB45lap9vasXYfGHEsFhuM+yGh8iJKqR01HFMePXcyU5sx4EsKri69lNxOHf/iIUbexsnFqQ8lCs4XtGL5Yc75rN6mDNjK1N3ZgSHY/K5swLQq8NVOdOdq9ydr2u3GEvUd6ghf7/TK/4S93EvjDNbY0noXP9lApLZ4pKeoA4CIp9tGQ6hCmurefYleQPUTUhZ4GmjKajLwAzoTo1dP"]',NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','37ac0d8c0b6d443df17aeed16ab9cf7769a324753f90eef8ab550cc5be0616dd',802816,802816,'c5562718f00966430bc2c7c651ec535930c26741d6b45afc417a936c25bbe378','2026-12-25T12:41:48.718+00:00',1);
  INSERT INTO "locks" VALUES('host/1',2,'2026-12-25T12:42:02.854+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','rebuild','token environment','2026-12-25T12:41:50.203+00:00','failed','pvecm add ended without a word; “Retry from join” on its page cleans up on both sides and joins again, without a new installation','2026-12-25T12:42:02.734+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGsGq5055ZnOoh9m58W+GEgFjCmPhrcWCwDAp5WqmXIr provd-operation-1',NULL,NULL,NULL,'2026-12-25T12:41:51.477+00:00',NULL,1,'02:00:00:00:01:03',1);
  INSERT INTO "operations" VALUES(2,1,'pve3','rejoin','token environment','2026-12-25T12:42:02.854+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL);
  INSERT INTO "retries" VALUES(1,1,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGsGq5055ZnOoh9m58W+GEgFjCmPhrcWCwDAp5WqmXIr provd-operation-1',X'FBEC3B813BEC166273C29F5BC9F592D0295EEF7F9B76A95316277F743BF9ED50782C92BB0754D029D6AA0D2BA4F49B4E1FDF0EB9255B455F052A83F6A4C7BD7FF13AA3F6B55C4224','2026-12-26T12:41:50.203+00:00');
  INSERT INTO "sign_in_links" VALUES(X'EC19D982D4326743F79F701DF8E40286708C810AFF59F0FCEA032DA144935A17','2026-12-25T12:41:48.165+00:00','2026-12-26T12:41:48.165+00:00',NULL);
  INSERT INTO "tokens" VALUES(1,'environment',X'428F959768D84666A91608AF00BC45F9F4F261BB45E9CB87637796DF1A83E573','2026-12-25T12:41:48.144+00:00','2026-12-25T12:41:48.602+00:00',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',2);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',17);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
