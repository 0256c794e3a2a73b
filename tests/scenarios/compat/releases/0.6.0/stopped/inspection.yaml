at: 1798403842
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-27T20:37:11.835+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-27T20:37:13.420+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-27T20:37:14.433+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:T9Ng46AK1TCW7cO2n+CaFRrVviByzXIlNt8xNIEATww of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-27T20:37:14.433+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:2qLvmnrspuXfiL/XATVWC5eXIEl7jSEnKZzdB7Uw7io of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-27T20:37:15.313+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-27T20:37:15.742+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-27T20:37:17.850+00:00','cluster.changed','warning','cluster node pve3 is offline',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-27T20:37:18.365+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:XEBNUBuOpyqICoydSd6ZGGWheIIw07qA40Db1wrewF8 of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(9,'2026-12-27T20:37:18.955+00:00','host.registered','info','spare registered by token environment: 02:00:00:00:01:04, NUC',2,'spare',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-27T20:37:19.039+00:00','settings.changed','info','token environment changed the settings: install.country',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-27T20:37:19.211+00:00','recovery.changed','info','token environment saved a new recovery key, and copies of provd are on',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(12,'2026-12-27T20:37:20.467+00:00','recovery.copied','info','saved and verified a copy of provd on pve1, pve2, pve3',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-27T20:37:22.610+00:00','host.inspection_started','info','inspection started by token environment',2,'spare',1,NULL,NULL);
  INSERT INTO "cluster_certificates" VALUES('60:18:F5:E9:00:6E:D2:35:25:95:95:A4:4A:04:86:F0:88:91:EF:8C:16:EB:A7:FF:F6:5C:A2:1F:49:50:ED:1B');
  INSERT INTO "cluster_certificates" VALUES('8E:C6:9A:CD:3E:DF:08:69:CE:40:25:F7:E9:DC:73:D2:E6:F4:4A:B8:85:C2:6F:1C:9D:44:E8:4C:0E:1B:C0:87');
  INSERT INTO "cluster_certificates" VALUES('B3:97:63:F4:04:16:0C:5A:EE:24:54:03:D1:E4:7C:D0:5F:24:6B:D1:73:78:A8:89:EF:F5:EC:EA:1B:55:FD:1C');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','B3:97:63:F4:04:16:0C:5A:EE:24:54:03:D1:E4:7C:D0:5F:24:6B:D1:73:78:A8:89:EF:F5:EC:EA:1B:55:FD:1C','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDk2pkAq9V8e504HvVOTorlGGl41ZrACgzyO1eXRhwZ7"]','2026-12-27T20:37:14.089+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','8E:C6:9A:CD:3E:DF:08:69:CE:40:25:F7:E9:DC:73:D2:E6:F4:4A:B8:85:C2:6F:1C:9D:44:E8:4C:0E:1B:C0:87','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINpes04+Pt4e4YU4MuXvZivICb8ZqhWsl3nE/ZDGOLo+"]','2026-12-27T20:37:14.089+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','60:18:F5:E9:00:6E:D2:35:25:95:95:A4:4A:04:86:F0:88:91:EF:8C:16:EB:A7:FF:F6:5C:A2:1F:49:50:ED:1B','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICfgaJwGuRD/asv0EUmmxHtQ4nQKIxc7ilNsHWQnj7MX"]','2026-12-27T20:37:14.089+00:00');
  INSERT INTO "copy_places" VALUES('pve1','node','2026-12-27T20:37:20.467+00:00',1,'');
  INSERT INTO "copy_places" VALUES('pve2','node','2026-12-27T20:37:20.467+00:00',1,'');
  INSERT INTO "copy_places" VALUES('pve3','node','2026-12-27T20:37:20.467+00:00',1,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-27T20:37:15.313+00:00','2026-12-27T20:37:15.313+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "hosts" VALUES(2,'spare','02:00:00:00:01:04','nuc','{}','registered','2026-12-27T20:37:18.955+00:00','2026-12-27T20:37:18.955+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-27T20:37:13.420+00:00',1);
  INSERT INTO "inspections" VALUES(1,'{"offered_at": "2026-12-27T20:37:22.610+00:00", "offered_until": "2026-12-27T21:22:22.610+00:00", "machine": null, "boot": "", "memory_mib": null, "lease": null}');
  INSERT INTO "locks" VALUES('host/2',1,'2026-12-27T20:37:22.610+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-27T20:37:15.252+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-27T20:37:15.306+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-27T20:37:18.936+00:00',0);
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": ""}');
  INSERT INTO "operations" VALUES(1,2,'spare','inspection','token environment','2026-12-27T20:37:22.610+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'D409B0F062C0648B',X'ADA49FBD4B040AE575B57D287360EAB2610F7222F72C9325B32824FDD48EE9EF543EBC52C8D3FB4E20E478764835A14F916CA7956933EFD8D74308C8537205E022CE056B6EEAAF66','2026-12-27T20:37:19.000+00:00',0,'','2026-12-27T20:37:20.000+00:00','2026-12-27T20:37:20.467+00:00','(11, None) 1798403829410973454 1798403827136441111','','[]','[]',NULL,NULL,'[]');
  INSERT INTO "settings" VALUES('install.country','"de"',NULL);
  INSERT INTO "sign_in_links" VALUES(X'38132C8831FF508CACBFA69EBB051B02B3A84DF71AD06DA9806178109F0AF12C','2026-12-27T20:37:13.119+00:00','2026-12-28T20:37:13.119+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'inspect','Read hardware and disks','live',1,'2026-12-27T20:37:22.610+00:00',NULL,NULL,'',13,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'A37F0B65445253DDBE9B926925AB9FC88A609773E92AA462D9E5B427400AAC90','2026-12-27T20:37:11.835+00:00','2026-12-27T20:37:13.177+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',13);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
