at: 1798630667
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-30T11:37:42.201+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2026-12-30T11:37:42.409+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2026-12-30T11:37:42.662+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:wgay4dpaUmL2dWoPrbsfJbbdmkTcAP+vo2R3E4vNC0w of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2026-12-30T11:37:42.686+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:mySSMPSKkZ3gXk01AtB9KQCSVhStjhdr0+QI4AI84tM of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2026-12-30T11:37:43.059+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2026-12-30T11:37:43.399+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2026-12-30T11:37:44.713+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:MRCnvU738g83N0pL3Ru6X1zjBEPdE+oT1G3FkirEa78 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2026-12-30T11:37:45.149+00:00','host.registered','info','spare registered by token environment: 02:00:00:00:01:04, NUC',2,'spare',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2026-12-30T11:37:45.184+00:00','settings.changed','info','token environment changed the settings: install.country',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2026-12-30T11:37:45.261+00:00','recovery.changed','info','token environment saved a new recovery key, and copies of provd are on',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2026-12-30T11:37:46.562+00:00','recovery.copied','info','saved and verified a copy of provd on pve1, pve2, pve3',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2026-12-30T11:37:47.289+00:00','host.inspection_started','info','inspection started by token environment',2,'spare',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('4D:5C:AD:27:48:B5:43:51:A6:7C:7C:30:08:9E:47:67:50:70:66:E7:B3:78:19:0F:2B:93:2A:90:CA:8F:9E:19');
  INSERT INTO "cluster_certificates" VALUES('8A:FE:B9:4E:AF:00:DF:E5:98:DC:1E:01:FB:D4:F6:D8:E7:57:18:5E:CF:32:72:88:E0:82:BA:60:2E:40:A5:E3');
  INSERT INTO "cluster_certificates" VALUES('3F:C0:A3:E4:CC:AE:B0:28:85:1D:B0:A8:3F:2C:F9:DF:BA:0A:10:8C:74:78:8D:25:37:72:29:BA:FA:48:A0:5C');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','8A:FE:B9:4E:AF:00:DF:E5:98:DC:1E:01:FB:D4:F6:D8:E7:57:18:5E:CF:32:72:88:E0:82:BA:60:2E:40:A5:E3','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINoBFnWfd5J1bV3YgwNROAuzxwU5uftnmmW9lmYeLNkJ"]','2026-12-30T11:37:42.572+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','3F:C0:A3:E4:CC:AE:B0:28:85:1D:B0:A8:3F:2C:F9:DF:BA:0A:10:8C:74:78:8D:25:37:72:29:BA:FA:48:A0:5C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH7hae1FO/lIErz2qtbxyftV7ANz5jbpSUnSL8PwdQK1"]','2026-12-30T11:37:42.572+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','4D:5C:AD:27:48:B5:43:51:A6:7C:7C:30:08:9E:47:67:50:70:66:E7:B3:78:19:0F:2B:93:2A:90:CA:8F:9E:19','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIC/x3zWvNh2+CnnCrS7KI5UbQO8uDrL4NjSfvDSqxdrO"]','2026-12-30T11:37:42.572+00:00');
  INSERT INTO "copy_places" VALUES('pve1','node','2026-12-30T11:37:46.142+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve2','node','2026-12-30T11:37:46.142+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve3','node','2026-12-30T11:37:46.142+00:00',1,'',0);
  INSERT INTO "duties" VALUES('update_news','','2026-12-30T11:37:42.287+00:00','2026-12-30T11:37:42.287+00:00','2026-12-30T11:37:42.287+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2026-12-30T11:37:42.302+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2026-12-30T11:37:42.301+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2026-12-30T11:37:42.302+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2026-12-30T11:37:42.302+00:00','2026-12-30T11:37:42.303+00:00','2026-12-30T11:37:42.303+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2026-12-30T11:37:42.302+00:00','2026-12-30T11:37:42.340+00:00','2026-12-30T11:37:42.340+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2026-12-30T11:37:42.302+00:00','2026-12-30T11:37:42.340+00:00','2026-12-30T11:37:42.340+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2026-12-30T11:37:42.302+00:00','2026-12-30T11:37:42.340+00:00','2026-12-30T11:37:42.340+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2026-12-30T11:37:42.302+00:00','2026-12-30T11:37:42.332+00:00','2026-12-30T11:37:42.332+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2026-12-30T11:37:42.302+00:00','2026-12-30T11:37:45.733+00:00','2026-12-30T11:37:45.733+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2026-12-30T11:37:42.301+00:00','2026-12-30T11:37:46.168+00:00','2026-12-30T11:37:46.168+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('copies','','2026-12-30T11:37:46.565+00:00','2026-12-30T11:37:46.565+00:00','2026-12-30T11:37:46.565+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-30T11:37:43.059+00:00','2026-12-30T11:37:43.059+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'spare','02:00:00:00:01:04','nuc','{}','registered','2026-12-30T11:37:45.149+00:00','2026-12-30T11:37:45.149+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-30T11:37:42.409+00:00',1);
  INSERT INTO "inspections" VALUES(1,'{"offered_at": "2026-12-30T11:37:47.289+00:00", "offered_until": "2026-12-30T12:22:47.289+00:00", "machine": null, "boot": "", "memory_mib": null, "lease": null}');
  INSERT INTO "known_copies" VALUES('provd-20261230T113745Z-9b07f476-7c7704b1.copy','');
  INSERT INTO "locks" VALUES('host/2',1,'2026-12-30T11:37:47.289+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-30T11:37:43.007+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-30T11:37:43.058+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-30T11:37:45.147+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2026-12-30T11:37:45.733+00:00','2026-12-30T11:37:45.733+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2026-12-30T11:37:45.733+00:00','2026-12-30T11:37:45.733+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2026-12-30T11:37:45.733+00:00','2026-12-30T11:37:45.733+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,2,'spare','inspection','token environment','2026-12-30T11:37:47.289+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'C97859C162318018',X'4C0003E90C728FD12B10FC77D862C6ACB360FAE74AEF07CA4DE9ADDD7CFB7D9BFB0FE2D875893A0013C808A96B9EBE927FA56C1FEC9FE6092D66337D72CFB2CB2D9688A5019EA462','2026-12-30T11:37:45.000+00:00',0,'','2026-12-30T11:37:45.000+00:00','2026-12-30T11:37:46.142+00:00','(10, None) 1798630661715099950 1798630661074020650','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "settings" VALUES('install.country','"de"',NULL);
  INSERT INTO "sign_in_links" VALUES(X'BC0679D04021443BA0EE2C8F51C89F9EB80CE2C127EB7DCA3357BDE06BCF84C0','2026-12-30T11:37:42.310+00:00','2026-12-31T11:37:42.310+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'inspect','Read hardware and disks','live',1,'2026-12-30T11:37:47.289+00:00',NULL,NULL,'',12,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'37A93A1E5B87FDF7429D4B8883F7230873ED2B246EB2FFED596310F74FC22329','2026-12-30T11:37:42.201+00:00','2026-12-30T11:37:42.332+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',12);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
