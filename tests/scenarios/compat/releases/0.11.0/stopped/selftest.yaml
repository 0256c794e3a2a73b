at: 1799491904
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-09T10:51:39.862+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-09T10:51:40.151+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-09T10:51:40.581+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Q2P2e+UoeB4d1zcb00m4GelYH22AdD0+ibWCm/ba9qc of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-09T10:51:40.596+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:kP0OtGnHq8WGC+rGbmLFyuQASU/Cj3iRo3IbxhfnoYM of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-09T10:51:41.118+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-09T10:51:41.491+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-09T10:51:43.082+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:zvCk1RYQsvM0Nk1n3qCWBg1LiZ6ScqGOdh7MqjB4jkQ of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-09T10:51:43.084+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:zvCk1RYQsvM0Nk1n3qCWBg1LiZ6ScqGOdh7MqjB4jkQ of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-09T10:51:44.186+00:00','selftest.started','info','test installation of proxmox-ve_9.2-1 for pve3 started by token environment',2,'provd-test-495b70',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('6C:6A:65:6A:83:CA:E4:51:1D:0A:E0:E0:B9:BB:C5:68:8D:11:EF:6C:20:D8:FD:1F:3C:32:A2:52:05:98:13:52');
  INSERT INTO "cluster_certificates" VALUES('57:A8:FF:79:B7:F2:94:9C:91:F8:E9:B9:A8:2E:29:B8:46:83:32:8D:91:82:46:18:C5:56:AD:19:07:F3:0D:B7');
  INSERT INTO "cluster_certificates" VALUES('DD:EC:88:C7:8C:2B:C7:64:D4:4C:34:78:BC:0A:9A:06:77:A5:B9:99:8C:5D:3C:16:8F:0F:90:AE:99:5B:D1:16');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','57:A8:FF:79:B7:F2:94:9C:91:F8:E9:B9:A8:2E:29:B8:46:83:32:8D:91:82:46:18:C5:56:AD:19:07:F3:0D:B7','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIM7WbHNraZZ3Ew4oGzBcxdWOUtbjHuVcaPskF5OosC16"]','2027-01-09T10:51:40.441+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','DD:EC:88:C7:8C:2B:C7:64:D4:4C:34:78:BC:0A:9A:06:77:A5:B9:99:8C:5D:3C:16:8F:0F:90:AE:99:5B:D1:16','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPjgFnOaDo6fIMGvK4yT8w7KC5GcotZaahReeo24pxOf"]','2027-01-09T10:51:40.441+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','6C:6A:65:6A:83:CA:E4:51:1D:0A:E0:E0:B9:BB:C5:68:8D:11:EF:6C:20:D8:FD:1F:3C:32:A2:52:05:98:13:52','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFznbNDZv4CcV+udeFLFAchklSdjASTKE2T29IKZCXW7"]','2027-01-09T10:51:40.441+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["PROVD495B7077E5S0"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "boots_original": false, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": [], "accepted": null}');
  INSERT INTO "duties" VALUES('update_news','','2027-01-09T10:51:39.979+00:00','2027-01-09T10:51:39.979+00:00','2027-01-09T10:51:39.979+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-09T10:51:39.999+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-09T10:51:39.999+00:00','2027-01-09T10:51:40.000+00:00','2027-01-09T10:51:40.000+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-09T10:51:39.995+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-09T10:51:39.999+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-09T10:51:39.999+00:00','2027-01-09T10:51:40.053+00:00','2027-01-09T10:51:40.053+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-09T10:51:39.999+00:00','2027-01-09T10:51:40.053+00:00','2027-01-09T10:51:40.053+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-09T10:51:40.000+00:00','2027-01-09T10:51:40.053+00:00','2027-01-09T10:51:40.053+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-09T10:51:40.000+00:00','2027-01-09T10:51:40.055+00:00','2027-01-09T10:51:40.055+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-09T10:51:39.999+00:00','2027-01-09T10:51:43.401+00:00','2027-01-09T10:51:43.401+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-09T10:51:39.995+00:00','2027-01-09T10:51:43.838+00:00','2027-01-09T10:51:43.838+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-09T10:51:41.118+00:00','2027-01-09T10:51:41.118+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL,'{}','{}',NULL);
  INSERT INTO "hosts" VALUES(2,'provd-test-495b70','02:77:e5:ba:4b:05','test machine','{"filesystem": "ext4", "disks": ["PROVD495B7077E5S0"], "timezone": "UTC", "keyboard": "en-us", "country": "us", "mailto": "root@localhost", "domain": "home.arpa", "boot_mode": "auto", "product": "pve", "cluster": "none"}','registered','2027-01-09T10:51:44.186+00:00','2027-01-09T10:51:44.186+00:00',NULL,NULL,'[]',NULL,NULL,'','{"domain": null, "timezone": null, "filesystem": "ext4", "raid": null, "disks": ["PROVD495B7077E5S0"], "lvm": {"hdsize": null, "swapsize": null, "maxroot": null, "maxvz": null, "minfree": null}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "disk_size": 0, "bios": null, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}',NULL,NULL,'{"filesystem": "ext4", "disks": ["PROVD495B7077E5S0"], "timezone": "UTC", "keyboard": "en-us", "country": "us", "mailto": "root@localhost", "domain": "home.arpa", "boot_mode": "auto", "product": "pve", "cluster": "none"}','{}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "f2917390-7666-4a2c-aa59-398dd6cabc08", "serials": ["PROVD495B7077E5"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-09T10:51:40.151+00:00',1);
  INSERT INTO "locks" VALUES('host/2',1,'2027-01-09T10:51:44.186+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-09T10:51:40.955+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-09T10:51:41.018+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-09T10:51:44.282+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-09T10:51:43.391+00:00','2027-01-09T10:51:43.391+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-09T10:51:43.391+00:00','2027-01-09T10:51:43.391+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-09T10:51:43.391+00:00','2027-01-09T10:51:43.391+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "offline_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,2,'provd-test-495b70','selftest','token environment','2027-01-09T10:51:44.186+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIE7ISLuETSuN9frNeAyOfDpsg9xMKBjNfxxmYur9n1m8 provd-operation-1',X'111156CAE2933C8C45AA9BAC36B99350BEBADA07C11201105FD790C3D114F7D8CA7D8AAD7179FDABBA3B1685689A8DC46960DE096DDE9035BCBDBA38269DA715909A52B05E67C35A',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0,'[]',1);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'81B109B3A6386BCF',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "selftests" VALUES(1,'{"model": {"host_id": 1, "name": "pve3", "uefi": true, "secure_boot": false, "filesystem": "ext4", "raid": null, "disks": 1}, "place": {"node": "pve3", "storage": "local-lvm", "bridge": "vmbr0", "vlan": null}, "vm": {"mark": "9bb92bfe92eaa8f5aceca50ea25f7f62", "vmid": 944413533, "name": "provd-test-495b70", "mac": "02:77:e5:ba:4b:05", "uuid": "f2917390-7666-4a2c-aa59-398dd6cabc08", "serial": "PROVD495B7077E5"}, "memory_mib": 8192, "image_id": 1, "image": "proxmox-ve_9.2-1", "keep_minutes": 0}','02:77:e5:ba:4b:05',NULL,NULL,0,'',0);
  INSERT INTO "steps" VALUES(1,2,'boot','Boot from the network','pxe_ready',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,0,'create_machine','Create the virtual machine','create',1,'2027-01-09T10:51:44.186+00:00',NULL,NULL,'',9,0,0);
  INSERT INTO "steps" VALUES(1,8,'destroy_machine','Destroy the virtual machine','destroy',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,4,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,6,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,3,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,1,'start_machine','Start the virtual machine','pxe_ready',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,5,'start_system','Reboot into the new system','installed',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "steps" VALUES(1,7,'verify_installation','Compare the system and the data disk','first_boot',1,NULL,NULL,NULL,'',NULL,0,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'769DE737AB57375DF059EEBA276CE054C42BB7EFB15698EF06787FB7E8B54452','2027-01-09T10:51:39.862+00:00','2027-01-09T10:51:40.053+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
