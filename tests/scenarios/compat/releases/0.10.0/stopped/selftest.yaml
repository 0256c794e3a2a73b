at: 1799145920
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-05T10:45:17.560+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-05T10:45:17.646+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-05T10:45:17.745+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:RWQHtnjUc8c1EmfnKj2awUXIN4nc3tRDJ/rWTQvlqzg of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-05T10:45:17.746+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:10ANvQbcE+aQXSlupYEwFxc/FBwCvJjlI42St3sWPGs of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-05T10:45:17.913+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-05T10:45:18.237+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-05T10:45:19.504+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:zkCakS4xI2dgg282VRlm23QOvCGNetCnjdDxfdcKC3A of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-05T10:45:19.507+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:zkCakS4xI2dgg282VRlm23QOvCGNetCnjdDxfdcKC3A of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-05T10:45:19.945+00:00','selftest.started','info','test installation of proxmox-ve_9.2-1 for pve3 started by token environment',2,'provd-test-ec4876',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('C7:A6:60:DF:83:7C:4C:D2:EF:59:AB:B0:C0:BF:31:09:EB:0A:D1:AE:43:AB:33:E7:AE:42:93:77:8B:3E:B6:1E');
  INSERT INTO "cluster_certificates" VALUES('7B:2B:D5:7C:E8:A1:4B:4A:47:66:DB:56:EB:33:7B:2A:63:61:37:C2:A2:CD:7E:0D:72:41:49:0C:35:7C:34:20');
  INSERT INTO "cluster_certificates" VALUES('EA:39:36:8D:03:31:57:50:DB:54:44:90:C6:F7:D9:FF:DD:5C:84:59:5E:C6:A1:D4:0A:9A:9C:B2:84:BC:18:10');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','7B:2B:D5:7C:E8:A1:4B:4A:47:66:DB:56:EB:33:7B:2A:63:61:37:C2:A2:CD:7E:0D:72:41:49:0C:35:7C:34:20','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH+4aM07C7NSEPVxs7HH3HxopzBmp/UTJAdj2DR/lW3G"]','2027-01-05T10:45:17.714+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','EA:39:36:8D:03:31:57:50:DB:54:44:90:C6:F7:D9:FF:DD:5C:84:59:5E:C6:A1:D4:0A:9A:9C:B2:84:BC:18:10','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIN2O9Ed0IUDBlcT7jv7HKBCkL78CBMDYU4DWskaaTh8f"]','2027-01-05T10:45:17.714+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','C7:A6:60:DF:83:7C:4C:D2:EF:59:AB:B0:C0:BF:31:09:EB:0A:D1:AE:43:AB:33:E7:AE:42:93:77:8B:3E:B6:1E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIK35Pt1Q+ICN33xWl0gi4M+XQ1eqMls/Rr496b1/VcVN"]','2027-01-05T10:45:17.714+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["PROVDEC4876D3E4S0"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "boots_original": false, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "duties" VALUES('images','','2027-01-05T10:45:17.599+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-05T10:45:17.599+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-05T10:45:17.600+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-05T10:45:17.600+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-05T10:45:17.600+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-05T10:45:17.599+00:00','2027-01-05T10:45:17.600+00:00','2027-01-05T10:45:17.600+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-05T10:45:17.595+00:00','2027-01-05T10:45:17.595+00:00','2027-01-05T10:45:17.595+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-05T10:45:17.600+00:00','2027-01-05T10:45:17.612+00:00','2027-01-05T10:45:17.612+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-05T10:45:17.600+00:00','2027-01-05T10:45:17.613+00:00','2027-01-05T10:45:17.613+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-05T10:45:17.600+00:00','2027-01-05T10:45:17.612+00:00','2027-01-05T10:45:17.612+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-05T10:45:17.600+00:00','2027-01-05T10:45:17.612+00:00','2027-01-05T10:45:17.612+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-05T10:45:17.913+00:00','2027-01-05T10:45:17.913+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'provd-test-ec4876','02:d3:e4:b3:d2:74','test machine','{"filesystem": "ext4", "disks": ["PROVDEC4876D3E4S0"], "timezone": "UTC", "keyboard": "en-us", "country": "us", "mailto": "root@localhost", "domain": "home.arpa", "boot_mode": "auto", "product": "pve", "cluster": "none"}','registered','2027-01-05T10:45:19.945+00:00','2027-01-05T10:45:19.945+00:00',NULL,NULL,'[]',NULL,NULL,'','{"domain": null, "timezone": null, "filesystem": "ext4", "raid": null, "disks": ["PROVDEC4876D3E4S0"], "lvm": {"hdsize": null, "swapsize": null, "maxroot": null, "maxvz": null, "minfree": null}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "bios": null, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "d1a387e7-f478-4b9a-8152-cb0fecb82ab4", "serials": ["PROVDEC4876D3E4"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-05T10:45:17.646+00:00',1);
  INSERT INTO "locks" VALUES('host/2',1,'2027-01-05T10:45:19.945+00:00');
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "", "serials": [], "product": "", "links": [], "disks": []}',NULL,0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-05T10:45:17.877+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-05T10:45:17.888+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,2,'provd-test-ec4876','selftest','token environment','2027-01-05T10:45:19.945+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINzg3O4e62IcY+t9oDrSvcnymFQqXPJeKHo3VvUuhqZh provd-operation-1',X'CFDBAB32BBC985DCF377752974864AE6433C6B7516720B537067E312F83102BE2B115D54B0AC704D3A8BA95EF21A737F2584F1EB13A4041D94B2EB04B4F585C114637C71EAEB5869',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'50437B59FD1BEC88',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "selftests" VALUES(1,'{"model": {"host_id": 1, "name": "pve3", "uefi": true, "secure_boot": false, "filesystem": "ext4", "raid": null, "disks": 1}, "place": {"node": "pve3", "storage": "local-lvm", "bridge": "vmbr0", "vlan": null}, "vm": {"mark": "33dbd03c7dac28ce74c88a62b6559afc", "vmid": 914412825, "name": "provd-test-ec4876", "mac": "02:d3:e4:b3:d2:74", "uuid": "d1a387e7-f478-4b9a-8152-cb0fecb82ab4", "serial": "PROVDEC4876D3E4"}, "memory_mib": 8192, "image_id": 1, "image": "proxmox-ve_9.2-1", "keep_minutes": 0}','02:d3:e4:b3:d2:74',NULL,NULL,0,'',0);
  INSERT INTO "sign_in_links" VALUES(X'5760D8F2273F3109858727BA820E9AF0D3199006002836B60402DEFC129BB013','2027-01-05T10:45:17.602+00:00','2027-01-06T10:45:17.602+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,2,'boot','Boot from the network','pxe_ready',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'create_machine','Create the virtual machine','create',1,'2027-01-05T10:45:19.945+00:00',NULL,NULL,'',9,0,0);
  INSERT INTO "steps" VALUES(1,8,'destroy_machine','Destroy the virtual machine','destroy',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'start_machine','Start the virtual machine','pxe_ready',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'start_system','Reboot into the new system','installed',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'verify_installation','Compare the system and the data disk','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'549B1623142A0FC92E7113125107BEE10B984F63681B84C4738E550E78AD13E0','2027-01-05T10:45:17.560+00:00','2027-01-05T10:45:17.612+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
