at: 1798202252
members: []
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:37:31.273+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:37:32.186+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:37:32.295+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:37:32.521+00:00','cluster.planned','info','token environment creates the cluster home',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:37:32.591+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:03',1,'pve3',1,'registered','pxe_ready');
  INSERT INTO "created_cluster" VALUES('home',1,X'EDE8D74DA5C66EA2DC19878B58EACDA4B640A40F3C4D538E633C3DCEB0135A1E581E92653DA2761507A7FA338273DE01997F1DB0071B8CA711188DB0525EF179DFEA84EB6F03ED48',NULL,NULL,NULL);
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','pxe_ready','2026-12-25T12:37:32.591+00:00','2026-12-25T12:37:32.295+00:00',NULL,NULL,'[]',NULL,'2026-12-25T13:22:32.591+00:00','');
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-25T12:37:32.186+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2026-12-25T12:37:32.591+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','rebuild','token environment','2026-12-25T12:37:32.591+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ+Nfzm9C3a+Om5f5r6ykMvishOHr1NZruWARQzkpQ66 provd-operation-1',X'617F79E0F679B053FFE0889518F4000B6AD1B09BFA0A2C680FD1B247863A801AABFB7489B98BF83686023833071A040A8862749515C1843E58E0A876F87712CC67AF227821C58213',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "sign_in_links" VALUES(X'B40CED1BC78F67A1231BE5A1071855B8B6E781A74E6B4D3948A2619DA1E10451','2026-12-25T12:37:31.812+00:00','2026-12-26T12:37:31.812+00:00',NULL,'','admin');
  INSERT INTO "tokens" VALUES(1,'environment',X'024B40AD3357F070262380735F84602FB64DF53182C82F8F0A84E1A76D693C8F','2026-12-25T12:37:31.273+00:00','2026-12-25T12:37:31.836+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',5);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
