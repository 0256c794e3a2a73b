at: 1799060749
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-04T11:05:47.640+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-04T11:05:47.694+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-04T11:05:47.768+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:PM3bwCpKv9hw9CmbxL/Eb5l8/695DBiOg50mYCs04/s of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-04T11:05:47.768+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:B9GV05XjFnqlqpPLouA9SdxUEXfpoUEDdy62d0Tjo2c of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-04T11:05:47.883+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-04T11:05:48.196+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-04T11:05:49.192+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:htRe7I1OxKMCiEi4iVpHmFgQanTfjKQexztZ4ipPAjQ of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-04T11:05:49.205+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:htRe7I1OxKMCiEi4iVpHmFgQanTfjKQexztZ4ipPAjQ of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-04T11:05:49.355+00:00','selftest.started','info','test installation of proxmox-ve_9.2-1 for pve3 started by token environment',2,'provd-test-86447b',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('94:6E:C5:0D:89:C6:11:AC:50:71:A3:CA:D9:04:05:1C:1D:D8:84:AB:20:42:1E:A8:98:71:DF:97:A2:98:84:ED');
  INSERT INTO "cluster_certificates" VALUES('A2:62:45:5E:7F:35:1F:94:FA:9C:EA:48:C3:58:5E:9F:D0:72:E6:64:8D:BE:50:AE:89:80:A1:10:81:2F:09:5D');
  INSERT INTO "cluster_certificates" VALUES('F6:D3:57:3D:31:33:8B:7C:9B:B5:85:D1:9E:50:A4:E0:C4:3B:74:54:93:1C:BF:73:2C:BD:B3:F3:CB:16:4B:2D');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','A2:62:45:5E:7F:35:1F:94:FA:9C:EA:48:C3:58:5E:9F:D0:72:E6:64:8D:BE:50:AE:89:80:A1:10:81:2F:09:5D','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINor9S3hrOEBoKN7C/AUsKNuXHKBj7C2qUQAjKDqaOGS"]','2027-01-04T11:05:47.746+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','F6:D3:57:3D:31:33:8B:7C:9B:B5:85:D1:9E:50:A4:E0:C4:3B:74:54:93:1C:BF:73:2C:BD:B3:F3:CB:16:4B:2D','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIP37GvMktSMc6N1/Eo+T3Z2wqF4BM4LWHJ+4Lo6nzvFy"]','2027-01-04T11:05:47.746+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','94:6E:C5:0D:89:C6:11:AC:50:71:A3:CA:D9:04:05:1C:1D:D8:84:AB:20:42:1E:A8:98:71:DF:97:A2:98:84:ED','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINlC4CzBt8Fyh+MPFZa/rvvyDyZV3jf0Sn9zcS+3xCdj"]','2027-01-04T11:05:47.746+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["PROVD86447B4CD3S0"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "duties" VALUES('update_news','','2027-01-04T11:05:47.663+00:00','2027-01-04T11:05:47.663+00:00','2027-01-04T11:05:47.663+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-04T11:05:47.666+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-04T11:05:47.666+00:00','2027-01-04T11:05:47.675+00:00','2027-01-04T11:05:47.675+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-04T11:05:47.666+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-04T11:05:47.665+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-04T11:05:47.665+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-04T11:05:47.666+00:00','2027-01-04T11:05:47.674+00:00','2027-01-04T11:05:47.674+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-04T11:05:47.666+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-04T11:05:47.665+00:00','2027-01-04T11:05:47.666+00:00','2027-01-04T11:05:47.666+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-04T11:05:47.666+00:00','2027-01-04T11:05:47.675+00:00','2027-01-04T11:05:47.675+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-04T11:05:47.666+00:00','2027-01-04T11:05:47.674+00:00','2027-01-04T11:05:47.674+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-04T11:05:47.883+00:00','2027-01-04T11:05:47.883+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'provd-test-86447b','02:4c:d3:14:42:d1','test machine','{"filesystem": "ext4", "disks": ["PROVD86447B4CD3S0"], "timezone": "UTC", "keyboard": "en-us", "country": "us", "mailto": "root@localhost", "domain": "home.arpa", "product": "pve", "cluster": "none"}','registered','2027-01-04T11:05:49.355+00:00','2027-01-04T11:05:49.355+00:00',NULL,NULL,'[]',NULL,NULL,'','{"domain": null, "timezone": null, "filesystem": "ext4", "raid": null, "disks": ["PROVD86447B4CD3S0"], "lvm": {"hdsize": null, "swapsize": null, "maxroot": null, "maxvz": null, "minfree": null}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "bios": null, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "563de4a8-8b10-48f2-9c7f-fa263df1353d", "serials": ["PROVD86447B4CD3"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-04T11:05:47.694+00:00',1);
  INSERT INTO "locks" VALUES('host/2',1,'2027-01-04T11:05:49.355+00:00');
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "", "serials": [], "product": "", "links": [], "disks": []}',NULL,0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-04T11:05:47.876+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-04T11:05:47.882+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,2,'provd-test-86447b','selftest','token environment','2027-01-04T11:05:49.355+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIO7yiSRtTWuU/ivRhzV+IX/hQgTU5fpk3Hm0Frw08XN1 provd-operation-1',X'640149E6EAC7C7B1C55291FA99D1C2189E72D8ACD271308474138FC78E1D385FA50D3BA9FD15D265441634CEB812633AA0BD0B4BE29B91B87AA2B1D6AA48D1B7E1A2C8F1A17214E0',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'61994159745A8604',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "selftests" VALUES(1,'{"model": {"host_id": 1, "name": "pve3", "uefi": true, "secure_boot": false, "filesystem": "ext4", "raid": null, "disks": 1}, "place": {"node": "pve3", "storage": "local-lvm", "bridge": "vmbr0", "vlan": null}, "vm": {"mark": "233af32c3e87e9f2d78337bc6a81091c", "vmid": 980398786, "name": "provd-test-86447b", "mac": "02:4c:d3:14:42:d1", "uuid": "563de4a8-8b10-48f2-9c7f-fa263df1353d", "serial": "PROVD86447B4CD3"}, "memory_mib": 8192, "image_id": 1, "image": "proxmox-ve_9.2-1", "keep_minutes": 0}','02:4c:d3:14:42:d1',NULL,NULL,0,'',0);
  INSERT INTO "sign_in_links" VALUES(X'DCBAA1A0B0A7BD5F75CC6FF6FAE9C6A3D79B996CD0D997DFDA6C82B27645C698','2027-01-04T11:05:47.668+00:00','2027-01-05T11:05:47.668+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,2,'boot','Boot from the network','pxe_ready',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'create_machine','Create the virtual machine','create',1,'2027-01-04T11:05:49.355+00:00',NULL,NULL,'',9,0);
  INSERT INTO "steps" VALUES(1,8,'destroy_machine','Destroy the virtual machine','destroy',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'start_machine','Start the virtual machine','pxe_ready',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'start_system','Reboot into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'verify_installation','Compare the system and the data disk','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'75B2DA8569B0F0A2F4D0311FFC54FD54FEF52ADFB10C3D448217998A0124078C','2027-01-04T11:05:47.640+00:00','2027-01-04T11:05:47.674+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
