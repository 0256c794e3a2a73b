at: 1798843910
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-01T22:51:46.083+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-01T22:51:46.316+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-01T22:51:46.602+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Uv08gaV65qK/VenEmySieqaGCljg/UPeCKvYaoK9TEo of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-01T22:51:46.637+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:Mpy/P+w1uq1kqst8RS9JDsTGXxf7q9aIZJfTLy1NMWs of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-01T22:51:47.047+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-01T22:51:47.436+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-01T22:51:49.012+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:5jsr8Hq9hBHl+6G7ROlWSIz88wXURu2sts3enHHGHLo of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-01T22:51:49.084+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:5jsr8Hq9hBHl+6G7ROlWSIz88wXURu2sts3enHHGHLo of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-01T22:51:50.218+00:00','selftest.started','info','test installation of proxmox-ve_9.2-1 for pve3 started by token environment',2,'provd-test-61eaa2',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('0F:CA:7C:71:A2:A3:B0:7A:4C:83:E4:82:00:B0:C5:A9:F1:A1:B8:C5:EA:A8:3E:AD:11:CF:DD:4D:89:7A:AC:FD');
  INSERT INTO "cluster_certificates" VALUES('8E:98:EB:9A:C1:55:13:47:38:79:97:EF:AD:46:5A:28:D4:28:4F:C7:B0:97:13:CB:55:C4:3B:00:19:FD:61:B5');
  INSERT INTO "cluster_certificates" VALUES('48:C2:05:38:6B:82:3E:5C:27:7F:B0:38:FF:FA:AE:A7:9D:74:DE:54:00:D2:6D:A5:BE:DF:61:69:ED:74:0E:B8');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','8E:98:EB:9A:C1:55:13:47:38:79:97:EF:AD:46:5A:28:D4:28:4F:C7:B0:97:13:CB:55:C4:3B:00:19:FD:61:B5','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIG2Ce/GHW2F08ZZL/A2fUM1/G9ZvmiPkRDrV0plCf56T"]','2027-01-01T22:51:46.525+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','48:C2:05:38:6B:82:3E:5C:27:7F:B0:38:FF:FA:AE:A7:9D:74:DE:54:00:D2:6D:A5:BE:DF:61:69:ED:74:0E:B8','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIK9uoXr1ki9JZv+tzgc0DIGfVastvf5LP9PxdQec1gAS"]','2027-01-01T22:51:46.525+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','0F:CA:7C:71:A2:A3:B0:7A:4C:83:E4:82:00:B0:C5:A9:F1:A1:B8:C5:EA:A8:3E:AD:11:CF:DD:4D:89:7A:AC:FD','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICyurtuiVvFhF5V4YpZQUa/ccaA1VHchgriSlv4bf0lm"]','2027-01-01T22:51:46.525+00:00');
  INSERT INTO "disk_selections" VALUES(1,'{"names": ["PROVD61EAA206ADS0"], "chosen": [], "chosen_from": {"disks": [], "boot": ""}, "expects_list": true, "only_blank": false, "takes_blank": false, "spared": [], "spares_used": false, "moved_from": [], "seen": null, "current": false, "installer_disks": null, "asked": false, "network_entries": [], "by_operator": false, "unlisted": false, "system": {"volume": {"kind": "", "label": "", "mount_point": ""}, "bios": null, "same_disks": false}, "erase_too": [], "keep": []}');
  INSERT INTO "duties" VALUES('threads','','2027-01-01T22:51:46.183+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-01T22:51:46.180+00:00','2027-01-01T22:51:46.184+00:00','2027-01-01T22:51:46.184+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-01T22:51:46.183+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-01T22:51:46.179+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-01T22:51:46.174+00:00','2027-01-01T22:51:46.174+00:00','2027-01-01T22:51:46.174+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-01T22:51:46.183+00:00','2027-01-01T22:51:46.225+00:00','2027-01-01T22:51:46.225+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-01T22:51:46.184+00:00','2027-01-01T22:51:46.227+00:00','2027-01-01T22:51:46.227+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-01T22:51:46.184+00:00','2027-01-01T22:51:46.226+00:00','2027-01-01T22:51:46.226+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-01T22:51:46.184+00:00','2027-01-01T22:51:46.226+00:00','2027-01-01T22:51:46.226+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-01T22:51:46.183+00:00','2027-01-01T22:51:49.472+00:00','2027-01-01T22:51:49.472+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-01T22:51:46.180+00:00','2027-01-01T22:51:49.986+00:00','2027-01-01T22:51:49.986+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-01T22:51:47.047+00:00','2027-01-01T22:51:47.047+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'provd-test-61eaa2','02:06:ad:50:6f:b6','test machine','{"filesystem": "ext4", "disks": ["PROVD61EAA206ADS0"], "timezone": "UTC", "keyboard": "en-us", "country": "us", "mailto": "root@localhost", "domain": "home.arpa", "product": "pve", "cluster": "none"}','registered','2027-01-01T22:51:50.218+00:00','2027-01-01T22:51:50.218+00:00',NULL,NULL,'[]',NULL,NULL,'','{"domain": null, "timezone": null, "filesystem": "ext4", "raid": null, "disks": ["PROVD61EAA206ADS0"], "lvm": {"hdsize": null, "swapsize": null, "maxroot": null, "maxvz": null, "minfree": null}, "zfs": {"hdsize": null, "ashift": null, "arc_max": null, "checksum": null, "compress": null, "copies": null}, "btrfs": {"hdsize": null, "compress": null}, "obstacle": "", "differences": [], "other_partitions": [], "bios": null, "unhealthy": [], "is_encrypted": false, "is_raid_assumed": false}',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "2bf70065-3a74-444e-8bdf-7ba673e06cf3", "serials": ["PROVD61EAA206AD"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-01T22:51:46.316+00:00',1);
  INSERT INTO "locks" VALUES('host/2',1,'2027-01-01T22:51:50.218+00:00');
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "", "serials": [], "product": "", "links": [], "disks": []}',NULL,0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2027-01-01T22:51:47.007+00:00',0);
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2027-01-01T22:51:47.042+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2027-01-01T22:51:49.472+00:00','2027-01-01T22:51:49.472+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2027-01-01T22:51:49.472+00:00','2027-01-01T22:51:49.472+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2027-01-01T22:51:49.472+00:00','2027-01-01T22:51:49.472+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "silent_since": null, "expected": false, "is_locked_out": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,2,'provd-test-61eaa2','selftest','token environment','2027-01-01T22:51:50.218+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPKHbxVz0JfsmGX4yvRZXMLLqdCspqnrgZMeF51FIPs9 provd-operation-1',X'9439309FCF75AB89FA31C5929DB532FCD9C8003CF8DC1D51C26F0631CE68EA3EB91314243470DC9702029BC01C96F83128934F5C0AA359E7EE01633BD56E536224FE84701A01FC33',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'DC6514D6B95EA387',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "selftests" VALUES(1,'{"model": {"host_id": 1, "name": "pve3", "uefi": true, "secure_boot": false, "filesystem": "ext4", "raid": null, "disks": 1}, "place": {"node": "pve3", "storage": "local-lvm", "bridge": "vmbr0", "vlan": null}, "vm": {"mark": "92284cc0bb47e236cfc7534c896fd71e", "vmid": 947454851, "name": "provd-test-61eaa2", "mac": "02:06:ad:50:6f:b6", "uuid": "2bf70065-3a74-444e-8bdf-7ba673e06cf3", "serial": "PROVD61EAA206AD"}, "memory_mib": 8192, "image_id": 1, "image": "proxmox-ve_9.2-1", "keep_minutes": 0}','02:06:ad:50:6f:b6',NULL,NULL,0,'',0);
  INSERT INTO "sign_in_links" VALUES(X'824EC29ADF1DE1E656D4813213AFA3FA6FBE85A22C1FFEE1C13DDF7FC9CA2907','2027-01-01T22:51:46.194+00:00','2027-01-02T22:51:46.194+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,2,'boot','Boot from the network','pxe_ready',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,0,'create_machine','Create the virtual machine','create',1,'2027-01-01T22:51:50.218+00:00',NULL,NULL,'',9,0);
  INSERT INTO "steps" VALUES(1,8,'destroy_machine','Destroy the virtual machine','destroy',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'install','Install the system','installing',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,6,'log_in','Log in over SSH','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'start_installer','Start the installer','pxe_booted',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'start_machine','Start the virtual machine','pxe_ready',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'start_system','Reboot into the new system','installed',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'verify_installation','Compare the system and the data disk','first_boot',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'69A49CB7D63264517BD9D925E46D957015C9947D58240024DED224388050890C','2027-01-01T22:51:46.083+00:00','2027-01-01T22:51:46.225+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',9);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
