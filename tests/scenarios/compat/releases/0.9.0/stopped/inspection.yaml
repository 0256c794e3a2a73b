at: 1799060708
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-04T11:05:05.306+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-04T11:05:05.435+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-04T11:05:05.623+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:8vnU3Ldeaf5jn69A37sHf0F5zDxKOqxl/914nRE4C+8 of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-04T11:05:05.624+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:NjkxzOCeGKk61cw0Ut2rGzv54CzZo61jdDVFZcQmBX8 of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-04T11:05:05.801+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-04T11:05:06.125+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-04T11:05:07.238+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:O1dgYSJfAEnjy4p4NAFFo2mdlyFLREAJfEIjlQzlTZU of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-04T11:05:07.511+00:00','host.registered','info','spare registered by token environment: 02:00:00:00:01:04, NUC',2,'spare',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-04T11:05:07.527+00:00','settings.changed','info','token environment changed the settings: install.country',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-04T11:05:07.551+00:00','recovery.changed','info','token environment saved a new recovery key, and backups of provd are on',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-04T11:05:07.895+00:00','recovery.copied','info','saved and verified a backup of provd on pve1, pve2, pve3',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-04T11:05:08.210+00:00','host.inspection_started','info','inspection started by token environment',2,'spare',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('D4:35:64:5B:5A:D7:17:28:79:E5:EA:59:0B:3C:A7:C6:E4:5D:3D:62:B3:FA:9B:2E:DB:E2:2C:8C:19:A0:15:DB');
  INSERT INTO "cluster_certificates" VALUES('18:C4:57:06:18:1D:4E:BD:D7:67:20:88:FB:8D:B3:78:C7:17:F6:35:F9:C9:A0:4B:4B:40:B0:E3:AF:0F:CA:4E');
  INSERT INTO "cluster_certificates" VALUES('54:F6:A9:13:93:36:DB:2B:04:FC:0E:96:92:A4:A3:B6:73:33:F5:8F:E0:B9:0C:37:D4:B3:0F:01:B9:B8:0B:19');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','18:C4:57:06:18:1D:4E:BD:D7:67:20:88:FB:8D:B3:78:C7:17:F6:35:F9:C9:A0:4B:4B:40:B0:E3:AF:0F:CA:4E','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBOoFIJllxfETH5D3AW17T25iXbzDfg5owmFVpEJ3xzz"]','2027-01-04T11:05:05.584+00:00');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','54:F6:A9:13:93:36:DB:2B:04:FC:0E:96:92:A4:A3:B6:73:33:F5:8F:E0:B9:0C:37:D4:B3:0F:01:B9:B8:0B:19','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILXMXq7ULrMfEiaz6uia2v3V3MWk1aeLimg4/8vI/BSq"]','2027-01-04T11:05:05.584+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','D4:35:64:5B:5A:D7:17:28:79:E5:EA:59:0B:3C:A7:C6:E4:5D:3D:62:B3:FA:9B:2E:DB:E2:2C:8C:19:A0:15:DB','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILKemk0y5XiyxXqU06LtnV33W03Ld9vzmlrPznmV1pLG"]','2027-01-04T11:05:05.584+00:00');
  INSERT INTO "copy_places" VALUES('pve1','node','2027-01-04T11:05:07.782+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve2','node','2027-01-04T11:05:07.782+00:00',1,'',0);
  INSERT INTO "copy_places" VALUES('pve3','node','2027-01-04T11:05:07.782+00:00',1,'',0);
  INSERT INTO "duties" VALUES('update_news','','2027-01-04T11:05:05.349+00:00','2027-01-04T11:05:05.349+00:00','2027-01-04T11:05:05.349+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('judge','','2027-01-04T11:05:05.357+00:00','2027-01-04T11:05:05.358+00:00','2027-01-04T11:05:05.358+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-04T11:05:05.358+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-04T11:05:05.353+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-04T11:05:05.358+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-04T11:05:05.353+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-04T11:05:05.358+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-04T11:05:05.358+00:00','2027-01-04T11:05:05.375+00:00','2027-01-04T11:05:05.375+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-04T11:05:05.358+00:00','2027-01-04T11:05:05.375+00:00','2027-01-04T11:05:05.375+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-04T11:05:05.358+00:00','2027-01-04T11:05:05.376+00:00','2027-01-04T11:05:05.376+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-04T11:05:05.358+00:00','2027-01-04T11:05:05.375+00:00','2027-01-04T11:05:05.375+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('copies','','2027-01-04T11:05:07.898+00:00','2027-01-04T11:05:07.898+00:00','2027-01-04T11:05:07.898+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-04T11:05:05.801+00:00','2027-01-04T11:05:05.801+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "hosts" VALUES(2,'spare','02:00:00:00:01:04','nuc','{}','registered','2027-01-04T11:05:07.511+00:00','2027-01-04T11:05:07.511+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "identities" VALUES(2,'{"uuid": "", "serials": ["BTAN000104"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-04T11:05:05.435+00:00',1);
  INSERT INTO "inspections" VALUES(1,'{"offered_at": "2027-01-04T11:05:08.210+00:00", "offered_until": "2027-01-04T11:50:08.210+00:00", "machine": null, "boot": "", "memory_mib": null, "lease": null}');
  INSERT INTO "known_copies" VALUES('provd-20270104T110507Z-6dd92ea9-940bd01d.copy','');
  INSERT INTO "locks" VALUES('host/2',1,'2027-01-04T11:05:08.210+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02", "is_volatile": false}], "disks": []}','2027-01-04T11:05:05.782+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01", "is_volatile": false}], "disks": []}','2027-01-04T11:05:05.800+00:00',0);
  INSERT INTO "member_machines" VALUES('pve3','lab','["127.77.1.3"]','{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03", "is_volatile": false}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03", "is_volatile": false}], "disks": []}','2027-01-04T11:05:07.510+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,2,'spare','inspection','token environment','2027-01-04T11:05:08.210+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL,0);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'C861DA69481042E5',X'72492DD3E690952E6CE139DE292DD0AD689386EF9ADCC6303DB5AFCF0FD8245FDFD7BF157981351254D228C9A40EB47E1C6ACBE3C5E024461C246C13639A0654434C9B5899DA23B9','2027-01-04T11:05:07.000+00:00',0,'','2027-01-04T11:05:07.000+00:00','2027-01-04T11:05:07.782+00:00','(10, None) 1799060704833848643 1799060704313306898','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "settings" VALUES('install.country','"de"',NULL);
  INSERT INTO "sign_in_links" VALUES(X'553450339EABD857617BD2C625A5A4D46E491B26E74D3468423AB90D5DB09428','2027-01-04T11:05:05.361+00:00','2027-01-05T11:05:05.361+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'inspect','Read hardware and disks','live',1,'2027-01-04T11:05:08.210+00:00',NULL,NULL,'',12,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'75B2DA8569B0F0A2F4D0311FFC54FD54FEF52ADFB10C3D448217998A0124078C','2027-01-04T11:05:05.306+00:00','2027-01-04T11:05:05.375+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',12);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',2);
