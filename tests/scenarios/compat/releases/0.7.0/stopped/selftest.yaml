at: 1798630804
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-30T11:39:59.303+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2026-12-30T11:39:59.691+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2026-12-30T11:40:00.222+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:DSMdacAnEhylj5kraE0O7Zh5BrQbRBwqz4tQ3+6gL/U of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2026-12-30T11:40:00.272+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:+8rvgxKIh8Glg1/xPynnD1UT2cLsY7/0Gdwov0tsY8s of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2026-12-30T11:40:00.849+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2026-12-30T11:40:01.220+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2026-12-30T11:40:03.292+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:T9BcxcfVdtBhECi5Bc7IVsG8n1yK79d+voAOid1re2c of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2026-12-30T11:40:03.327+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:T9BcxcfVdtBhECi5Bc7IVsG8n1yK79d+voAOid1re2c of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2026-12-30T11:40:04.891+00:00','selftest.started','info','test installation of proxmox-ve_9.2-1 for pve3 started by token environment',2,'provd-test-eed10f',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('E1:DE:40:0C:7E:33:45:3A:D4:58:38:DF:F6:CB:90:72:8E:54:04:04:77:3D:6D:BB:1C:D4:51:78:E4:7F:F9:55');
  INSERT INTO "cluster_certificates" VALUES('6A:63:D4:1A:E4:97:06:B6:A0:2A:EF:DA:E4:C8:AC:C8:EF:09:32:49:4B:CB:E0:98:F9:07:C0:BD:C6:20:51:C3');
  INSERT INTO "cluster_certificates" VALUES('0E:5F:73:5A:37:92:1C:BC:87:83:B5:2D:0D:8D:5C:00:09:98:DC:40:AB:0D:6E:3F:A3:60:4F:7E:90:14:74:0D');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','0E:5F:73:5A:37:92:1C:BC:87:83:B5:2D:0D:8D:5C:00:09:98:DC:40:AB:0D:6E:3F:A3:60:4F:7E:90:14:74:0D','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAeoamxiC96Vqosm4/UKaMuWHvsSWP4yDvRRphgec6lx"]','2026-12-30T11:40:00.078+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','6A:63:D4:1A:E4:97:06:B6:A0:2A:EF:DA:E4:C8:AC:C8:EF:09:32:49:4B:CB:E0:98:F9:07:C0:BD:C6:20:51:C3','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEHBC1B9GQbUNcpu0chkqo2oWh0GSCALi1JXK9gAbbFI"]','2026-12-30T11:40:00.078+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','E1:DE:40:0C:7E:33:45:3A:D4:58:38:DF:F6:CB:90:72:8E:54:04:04:77:3D:6D:BB:1C:D4:51:78:E4:7F:F9:55','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAarmWDvFb/cIrlvuuvMSuIqHZCWgVX6hizz715mXayj"]','2026-12-30T11:40:00.078+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["PROVDEED10F13C9S0"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "duties" VALUES('update_news','','2026-12-30T11:39:59.446+00:00','2026-12-30T11:39:59.446+00:00','2026-12-30T11:39:59.446+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2026-12-30T11:39:59.454+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2026-12-30T11:39:59.452+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2026-12-30T11:39:59.453+00:00','2026-12-30T11:39:59.457+00:00','2026-12-30T11:39:59.457+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2026-12-30T11:39:59.453+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2026-12-30T11:39:59.454+00:00','2026-12-30T11:39:59.504+00:00','2026-12-30T11:39:59.504+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2026-12-30T11:39:59.456+00:00','2026-12-30T11:39:59.503+00:00','2026-12-30T11:39:59.503+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2026-12-30T11:39:59.456+00:00','2026-12-30T11:39:59.504+00:00','2026-12-30T11:39:59.504+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2026-12-30T11:39:59.454+00:00','2026-12-30T11:39:59.504+00:00','2026-12-30T11:39:59.504+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2026-12-30T11:39:59.454+00:00','2026-12-30T11:40:02.953+00:00','2026-12-30T11:40:02.953+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2026-12-30T11:39:59.453+00:00','2026-12-30T11:40:04.006+00:00','2026-12-30T11:40:04.006+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-30T11:40:00.849+00:00','2026-12-30T11:40:00.849+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'provd-test-eed10f','02:13:c9:ad:f5:27','test machine','{"filesystem": "ext4", "disks": ["PROVDEED10F13C9S0"], "timezone": "UTC", "keyboard": "en-us", "country": "us", "mailto": "root@localhost", "domain": "home.arpa", "product": "pve", "cluster": "none"}','registered','2026-12-30T11:40:04.891+00:00','2026-12-30T11:40:04.891+00:00',NULL,NULL,'[]',NULL,NULL,'','{"domain": null, "timezone": null, "filesystem": "ext4", "raid": null, "disks": ["PROVDEED10F13C9S0"], "lvm": {"hdsize": null, "swapsize": null, "maxroot": null, "maxvz": null, "minfree": null}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "bios": null, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "dc1e81af-ecfc-407b-b07e-29a26525ede4", "serials": ["PROVDEED10F13C9"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-30T11:39:59.691+00:00',1);
  INSERT INTO "locks" VALUES('host/2',1,'2026-12-30T11:40:04.891+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-30T11:40:00.825+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-30T11:40:00.845+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-30T11:40:04.743+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2026-12-30T11:40:02.948+00:00','2026-12-30T11:40:02.948+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2026-12-30T11:40:02.948+00:00','2026-12-30T11:40:02.948+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2026-12-30T11:40:02.948+00:00','2026-12-30T11:40:02.948+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,2,'provd-test-eed10f','selftest','token environment','2026-12-30T11:40:04.891+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPyvvT0SZB0J8NlaaUubevShLGe1mEeFL7xRujvik/Ac provd-operation-1',X'834E59C58413D3F6AEBB0023BB483D0DDB8CF8872CF6DBEF2CF4CCC86AB7CD7A77F5132021814EFE7D0BAFAAD32451EBFC9CAFE35671440D3B48F50813EEF4CBC714C0896F68EB12',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'C0BA88BB6A66BD18',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "selftests" VALUES(1,'{"model": {"host_id": 1, "name": "pve3", "uefi": true, "secure_boot": false, "filesystem": "ext4", "raid": null, "disks": 1}, "place": {"node": "pve3", "storage": "local-lvm", "bridge": "vmbr0", "vlan": null}, "vm": {"mark": "20c82fae58b84aefd00abc734d06be96", "vmid": 967572406, "name": "provd-test-eed10f", "mac": "02:13:c9:ad:f5:27", "uuid": "dc1e81af-ecfc-407b-b07e-29a26525ede4", "serial": "PROVDEED10F13C9"}, "memory_mib": 8192, "image_id": 1, "image": "proxmox-ve_9.2-1", "keep_minutes": 0}','02:13:c9:ad:f5:27',NULL,NULL,0,'',0);
  INSERT INTO "sign_in_links" VALUES(X'66D6B949F181F250E756620A778F3177A1684B2EE80DC9288FD283D41EC7FBA0','2026-12-30T11:39:59.469+00:00','2026-12-31T11:39:59.469+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,2,'boot','Boot from the network','pxe_ready',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'create_machine','Create the virtual machine','create',1,'2026-12-30T11:40:04.891+00:00',NULL,NULL,'',9,0);
  INSERT INTO "steps" VALUES(1,8,'destroy_machine','Destroy the virtual machine','destroy',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'start_machine','Start the virtual machine','pxe_ready',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'start_system','Restart into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'verify_installation','Compare the system and the data disk','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'37A93A1E5B87FDF7429D4B8883F7230873ED2B246EB2FFED596310F74FC22329','2026-12-30T11:39:59.303+00:00','2026-12-30T11:39:59.501+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
