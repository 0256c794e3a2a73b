at: 1798630583
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-30T11:36:17.285+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2026-12-30T11:36:17.651+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2026-12-30T11:36:18.078+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:fUvKVric7sgP8pO/snwYeZK8ghe6S/EnHxVvoToN0wE of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2026-12-30T11:36:18.114+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:968PdcR+ESYTFBvDxVkD9xL81DshCxp5TClZdjKtYjs of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2026-12-30T11:36:18.799+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2026-12-30T11:36:19.180+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2026-12-30T11:36:22.064+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:EaPhkJjHx+zypUna/njDpGp9Vg4XWbBP+D1ySnjGqno of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2026-12-30T11:36:22.125+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:EaPhkJjHx+zypUna/njDpGp9Vg4XWbBP+D1ySnjGqno of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2026-12-30T11:36:23.137+00:00','host.leaves','info','removal from cluster and inventory started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2026-12-30T11:36:23.929+00:00','cluster.released','info','the other nodes have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{"certificate": "88:D6:FB:A8:B2:C0:3D:E9:BB:98:42:D8:E0:49:77:44:A0:4F:4C:89:82:FF:48:5C:15:E4:0E:27:E8:39:FD:45", "host_keys": ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIELQ3dKfSxjyW0TSMqdFYss0cV3wMLF7YY/QxMGtevAi"], "guests": []}');
  INSERT INTO "cluster_certificates" VALUES('CE:B4:05:73:84:0C:08:C0:25:9F:D9:40:D6:A6:79:49:9F:F7:57:19:58:FF:83:77:A1:42:CF:CE:70:EB:5F:02');
  INSERT INTO "cluster_certificates" VALUES('88:D6:FB:A8:B2:C0:3D:E9:BB:98:42:D8:E0:49:77:44:A0:4F:4C:89:82:FF:48:5C:15:E4:0E:27:E8:39:FD:45');
  INSERT INTO "cluster_certificates" VALUES('3A:73:84:99:63:7C:05:5E:99:31:32:01:D8:E1:49:9E:2C:C9:94:1C:66:6A:87:2E:D3:B5:DD:70:8C:33:39:8F');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','88:D6:FB:A8:B2:C0:3D:E9:BB:98:42:D8:E0:49:77:44:A0:4F:4C:89:82:FF:48:5C:15:E4:0E:27:E8:39:FD:45','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIELQ3dKfSxjyW0TSMqdFYss0cV3wMLF7YY/QxMGtevAi"]','2026-12-30T11:36:17.938+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','3A:73:84:99:63:7C:05:5E:99:31:32:01:D8:E1:49:9E:2C:C9:94:1C:66:6A:87:2E:D3:B5:DD:70:8C:33:39:8F','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAIkAaaHgWjBVvtlckxnW/5uCf2jLDCgDQ3FnoSIFaWi"]','2026-12-30T11:36:17.938+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','CE:B4:05:73:84:0C:08:C0:25:9F:D9:40:D6:A6:79:49:9F:F7:57:19:58:FF:83:77:A1:42:CF:CE:70:EB:5F:02','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICtbg3JP6LMv7MNae6+CeDAYAjxrFnvkkrt5IGselbot"]','2026-12-30T11:36:17.938+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'released','stay');
  INSERT INTO "duties" VALUES('update_news','','2026-12-30T11:36:17.464+00:00','2026-12-30T11:36:17.464+00:00','2026-12-30T11:36:17.464+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2026-12-30T11:36:17.480+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2026-12-30T11:36:17.479+00:00','2026-12-30T11:36:17.485+00:00','2026-12-30T11:36:17.485+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2026-12-30T11:36:17.479+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2026-12-30T11:36:17.480+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2026-12-30T11:36:17.480+00:00','2026-12-30T11:36:17.522+00:00','2026-12-30T11:36:17.522+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2026-12-30T11:36:17.480+00:00','2026-12-30T11:36:17.521+00:00','2026-12-30T11:36:17.521+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2026-12-30T11:36:17.480+00:00','2026-12-30T11:36:17.521+00:00','2026-12-30T11:36:17.521+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2026-12-30T11:36:17.485+00:00','2026-12-30T11:36:17.520+00:00','2026-12-30T11:36:17.520+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2026-12-30T11:36:17.480+00:00','2026-12-30T11:36:21.026+00:00','2026-12-30T11:36:21.026+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2026-12-30T11:36:17.479+00:00','2026-12-30T11:36:22.020+00:00','2026-12-30T11:36:22.020+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2026-12-30T11:36:18.799+00:00','2026-12-30T11:36:18.799+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-30T11:36:17.651+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-30T11:36:23.137+00:00');
  INSERT INTO "locks" VALUES('cluster',1,'2026-12-30T11:36:23.929+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2026-12-30T11:36:18.713+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2026-12-30T11:36:18.795+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": []}','2026-12-30T11:36:22.685+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "node_history" VALUES('pve1','2026-12-30T11:36:21.025+00:00','2026-12-30T11:36:21.025+00:00','online');
  INSERT INTO "node_history" VALUES('pve2','2026-12-30T11:36:21.025+00:00','2026-12-30T11:36:21.025+00:00','online');
  INSERT INTO "node_history" VALUES('pve3','2026-12-30T11:36:21.025+00:00','2026-12-30T11:36:21.025+00:00','online');
  INSERT INTO "node_readings" VALUES('pve1','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve2','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "node_readings" VALUES('pve3','{"contact": "online", "refusal": "", "away_since": null, "expected": false, "announced": null, "quorate": true, "ha_maintenance": false, "degraded": [], "pools_at": null, "pools_error": "", "has_pools": false, "boot_gap": null, "qdevice": null, "release": "", "guests": []}');
  INSERT INTO "operations" VALUES(1,1,'pve3','decommission','token environment','2026-12-30T11:36:23.137+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'03F159CE5A5E58A7',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "safeguards" VALUES(1,0,0,1,'','',NULL,'',0,NULL,NULL);
  INSERT INTO "sign_in_links" VALUES(X'E2BD61A5F6CCB758D4472CEDF19FA90C9A7D1B2D1F17F67421BC7CF6A52790AB','2026-12-30T11:36:17.494+00:00','2026-12-31T11:36:17.494+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,6,'boot_live','Boot the live system','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,7,'confirm_disks','Verify machine and disks','live',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,8,'erase','Erase the disks','erase',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,3,'leave_for_good','Leave the cluster','leaving',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,4,'leave_ha_rules','Remove from HA rules','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,5,'leave_inventory','Remove from the inventory','inventory',1,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,1,'move_guests','Migrate its guests away','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "steps" VALUES(1,2,'release','Wait until the cluster can do without it','turn',1,'2026-12-30T11:36:23.137+00:00',NULL,NULL,'',9,0);
  INSERT INTO "steps" VALUES(1,0,'start_maintenance','Start HA maintenance','turn',0,NULL,NULL,NULL,'',NULL,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'37A93A1E5B87FDF7429D4B8883F7230873ED2B246EB2FFED596310F74FC22329','2026-12-30T11:36:17.285+00:00','2026-12-30T11:36:17.517+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',10);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
