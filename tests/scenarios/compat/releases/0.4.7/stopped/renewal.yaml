at: 1798202244
members:
- pve1
- pve2
- pve3
guests: {}
maintenance: []
rows: |
  INSERT INTO "activity" VALUES(1,'2026-12-25T12:36:20.053+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(2,'2026-12-25T12:36:21.097+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(3,'2026-12-25T12:36:21.510+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(4,'2026-12-25T12:36:21.944+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(5,'2026-12-25T12:36:29.085+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:uRJEau+LNjtcAHxebgR71dDzosaEjPZg+2XAzfWSW/Q of pve3 at the first SSH connection; to accept another one, run `provd cluster forget pve3`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(6,'2026-12-25T12:36:32.197+00:00','settings.saved','info','saved 76 files with settings of the old system',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(7,'2026-12-25T12:36:33.617+00:00','cluster.released','info','the other members have quorum without pve3: it can leave',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(8,'2026-12-25T12:36:33.617+00:00','host.rebuild_started','info','rebuild started by token environment: the installer will be offered to 02:00:00:00:01:03',1,'pve3',1,'registered','pxe_ready');
  INSERT INTO "activity" VALUES(9,'2026-12-25T12:36:34.665+00:00','cluster.services_disabled','info','the cluster services of pve3 were disabled',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(10,'2026-12-25T12:36:35.485+00:00','cluster.removal_waits','info','waiting until the cluster sees pve3 offline',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(11,'2026-12-25T12:36:38.181+00:00','cluster.node_removed','info','pve3 was removed from the cluster (pvecm delnode)',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(12,'2026-12-25T12:36:40.223+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:G1gs/3sNtAcZP+2w6GFGF69dctrQs5H++PsbS6ZcPbw of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(13,'2026-12-25T12:36:40.926+00:00','cluster.files_removed','info','what pve3 left in /etc/pve was removed; a copy is on pve1: /var/lib/pve-cluster/backup/provd-pve3-1.tar.gz',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(14,'2026-12-25T12:36:41.281+00:00','cluster.left','info','pve3 has left the cluster',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(15,'2026-12-25T12:36:41.388+00:00','host.restarted','info','pve3 was restarted, to boot from the network',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(16,'2026-12-25T12:36:43.251+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: installer',1,'pve3',1,'pxe_ready','pxe_booted');
  INSERT INTO "activity" VALUES(17,'2026-12-25T12:36:43.931+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(18,'2026-12-25T12:36:44.581+00:00','boot.initrd','info','downloaded proxmox.iso: 72 KiB in 0.008 s',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(19,'2026-12-25T12:36:45.828+00:00','host.answer_sent','info','answer file sent to 127.0.0.1: NUC13ANHi5, pve 9.2',1,'pve3',1,'pxe_booted','installing');
  INSERT INTO "activity" VALUES(20,'2026-12-25T12:36:46.186+00:00','boot.first_boot_script','info','the installer fetched the first-boot script',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(21,'2026-12-25T12:36:51.822+00:00','host.install_reported','info','installed as pve3.home.arpa; 3 SSH host keys pinned',1,'pve3',1,'installing','installed');
  INSERT INTO "activity" VALUES(22,'2026-12-25T12:36:52.836+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: local_disk',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(23,'2026-12-25T12:36:57.201+00:00','host.phoned_home','info','the new system reported from 127.77.1.3',1,'pve3',1,'installed','first_boot');
  INSERT INTO "activity" VALUES(24,'2026-12-25T12:36:57.681+00:00','profile.started','info','applying the profile: data disks',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(25,'2026-12-25T12:36:58.985+00:00','profile.applied','info','data disks: no change needed',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(26,'2026-12-25T12:37:01.058+00:00','settings.missing','info','the new system has all settings of the old one',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(27,'2026-12-25T12:37:02.454+00:00','host.join_started','info','joining the cluster',1,'pve3',1,'first_boot','joining');
  INSERT INTO "activity" VALUES(28,'2026-12-25T12:37:04.485+00:00','join.started','info','the cluster has a new member pve3: starting corosync',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(29,'2026-12-25T12:37:04.773+00:00','join.progress','info','stopping pve-cluster',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(30,'2026-12-25T12:37:07.766+00:00','join.verified','info','an existing member confirmed pve3 as a member',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(31,'2026-12-25T12:37:09.378+00:00','key.removed','info','temporary SSH key removed and verified',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(32,'2026-12-25T12:37:10.218+00:00','host.completed','info','pve3 is a member of the cluster',1,'pve3',1,'joining','ready');
  INSERT INTO "activity" VALUES(33,'2026-12-25T12:37:10.218+00:00','operation.done','info','rebuild of pve3 done',1,'pve3',1,NULL,NULL);
  INSERT INTO "activity" VALUES(34,'2026-12-25T12:37:10.927+00:00','host.configured','info','options changed by token environment',1,'pve3',NULL,NULL,NULL);
  INSERT INTO "activity" VALUES(35,'2026-12-25T12:37:15.311+00:00','profile.applied','info','data disks: no change needed',1,'pve3',2,NULL,NULL);
  INSERT INTO "activity" VALUES(36,'2026-12-25T12:37:15.972+00:00','profile.applied','info','time servers: ntp.example.org',1,'pve3',2,NULL,NULL);
  INSERT INTO "activity" VALUES(37,'2026-12-25T12:37:16.445+00:00','operation.done','info','profile of pve3 done',1,'pve3',2,NULL,NULL);
  INSERT INTO "activity" VALUES(38,'2026-12-25T12:37:20.393+00:00','cluster.renewal_started','info','token environment renews the cluster: pve3',NULL,'',NULL,NULL,NULL);
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','7C:D9:67:FF:43:AE:A5:BD:CE:A3:10:7A:2C:86:C0:06:85:9D:67:CB:35:EA:AD:99:4A:7C:36:55:B5:49:38:D3','[]','2026-12-25T12:37:06.500+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','53:96:0E:E1:8A:C9:8E:F2:0F:6B:51:7B:F0:EF:5A:07:3A:CA:2D:0B:20:9F:21:32:72:D2:EE:0D:D4:CE:38:25','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIIxopAq6Xo33loUWj52rStEjVygrTNF+5LqWrHzD2GW"]','2026-12-25T12:37:06.500+00:00');
  INSERT INTO "cluster_members" VALUES('pve3','127.77.1.3','D8:E1:D3:0E:36:98:C2:74:06:67:24:D4:C7:9F:D6:16:62:CD:85:03:54:DC:06:95:E2:6A:79:D4:02:58:18:51','[]','2026-12-25T12:37:06.500+00:00');
  INSERT INTO "departures" VALUES(1,'pve3',3,1,0,0,'left','stay');
  INSERT INTO "departures" VALUES(3,'pve3',3,1,1,0,'asked','move');
  INSERT INTO "hardware" VALUES(1,'2026-12-25T12:36:57.201+00:00','{"identity": "2b0ea56a47429ead0c6da4c3f3d1dc38", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": ""}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false}');
  INSERT INTO "hardware_history" VALUES(1,1,'2026-12-25T12:36:57.201+00:00','2026-12-25T12:36:57.201+00:00','{"identity": "2b0ea56a47429ead0c6da4c3f3d1dc38", "product": "NUC13ANHi5", "installer": [9, 2], "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": ""}], "memory_mib": 32256, "processor": "13th Gen Intel(R) Core(TM) i5-1340P", "firmware": "ANRPL357.0031 10/12/2023", "secure_boot": false}');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{"profile": {"ntp": ["ntp.example.org"]}}','ready','2026-12-25T12:37:10.218+00:00','2026-12-25T12:36:21.510+00:00','127.77.1.3','9f1c2b00-5d3a-4c86-9be1-020000000103','["ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBF/aijJCx9ZJl84/TybgzVHXb/AYkO2JsLWwd9mrxDbKLZyOvwYXkZjHbzXs+IWLIwqrMOO7zimUJF5/rFNrmTs=", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIL1JKOBKKiMqF0kf7+RN0WOwVE68Fyn3AyjEJ3teX2Hi", "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQDrH4JCaJPXOvgg/PsXY/h09NvuPODrB0mIcqP6LYYfZ9EQedqosBHkcOg4SMaw2Cxq21VeK/Md7dfyfK7aDPtcvNM9qCRusTG0Uj1s7I2z0BLg3ufPWJU7pnYvfY1pIi/I5eTPybdtSd3dmNdlAphqOXJgMsz9ue8u9YGOzkCnqQ=="]',32256,NULL,'');
  INSERT INTO "identities" VALUES(1,'{"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "enp2s0", "mac": "02:00:00:00:01:03"}, {"name": "wlp0s20f3", "mac": "12:00:00:00:01:03"}], "disks": [{"device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "serial_id": "Samsung_SSD_980_PRO_1TB_S6B0NX000103", "wwn": "eui.0025380001030001", "wwn_id": "", "firmware": ""}]}',1,NULL);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2026-12-25T12:36:21.097+00:00',1);
  INSERT INTO "locks" VALUES('host/1',3,'2026-12-25T12:37:23.984+00:00');
  INSERT INTO "operations" VALUES(1,1,'pve3','rebuild','token environment','2026-12-25T12:36:30.277+00:00','done','','2026-12-25T12:37:10.218+00:00','ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINLTgPNnTBov96y7HMJ8VK4u+jsz8jKbCbDy+H7f5y7R provd-operation-1',NULL,NULL,'2026-12-25T12:36:45.828+00:00',NULL,1,'02:00:00:00:01:03',1,'[]','[]','',0,'done');
  INSERT INTO "operations" VALUES(2,1,'pve3','profile','token environment','2026-12-25T12:37:11.450+00:00','done','','2026-12-25T12:37:16.445+00:00',NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,'[]','[]','',0,NULL);
  INSERT INTO "operations" VALUES(3,1,'pve3','rebuild','token environment','2026-12-25T12:37:23.984+00:00',NULL,'',NULL,'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDSDy1GdkRmia2assXA2ej6sytkikCGuwtcDY/KKY9Fh provd-operation-3',X'A0B388E781AE542E47F08A8AB339C122EE7B1A25B3947DE37B8A7C6EF36C55F568D3606C15A6AD0BD08F8A8910F88B66274BE653210A563A336F85161CF9DEE929833B2E2C780945',NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "profile_steps" VALUES(1,'data disks','first_boot','done','no change needed');
  INSERT INTO "profile_steps" VALUES(2,'data disks','ready','done','no change needed');
  INSERT INTO "profile_steps" VALUES(2,'time servers','ready','done','ntp.example.org');
  INSERT INTO "renewal_hosts" VALUES(1,0,1,2);
  INSERT INTO "renewals" VALUES(1,'token environment','2026-12-25T12:37:20.393+00:00',NULL,0,'','');
  INSERT INTO "saved_settings" VALUES(1,'2026-12-25T12:36:32.197+00:00',X'5A35F91B141DE8E7B55B5FF54CBDA802FE705A79178EA42776AC88950E6A845B94982B746AAEF0ED0D55B4651AC864593565AC599819969DAB0D28790BE2D6EDCFD52C638F7344646C6D3BE8D22EF372B549C8CEB7E276FC10248A52963A31966166C720C8A6EA70C23B6F388797A559A82638B98871AA5D0E987941DFC27FBF8B99E4ADEB3DC7D3CDB6862C938304AC035C5024580DC9987A42696496FCC9773CEDB2F0AC664CD460A0AABD25D6EB52868EE35E067CDC4D1C209510D1E9430E02F9F5FD6CC3E9C69D57BF76E63C859C0727A4C6E60E59B1068B720ACE7EBDB77D47E93FAF720DAA5E240EF0663C4E981DA32D60C57ED337F1AC4E918FC3B9A777E3F99401424BBB5D69A2F1441F91ABE96053ADAA57E78B5848DC300724E558D1CFF7EC91CE3337320AE8426B1EDE7D00B8B604809E9F4632C9897D508C80669F6A5652625F0D18EACD5ACE372BB51023382271F76D87875982629D1930EC77FF684C364FA7806336D841B208211987119A5C17D5D0585F9EA83D635D4814E8F718E5FC4C3EEE9177929A5A67302A41803F782147B8473D6EAAD042E17F35F07A93261E8B768AFD2C65AFAEE73DEEB51EE640EA3FF5C475D1CD8B8B3852BB19DE970615A1DF90F6BDF7E1F374A748B7280215B5B7A8848C3672BD874BCB8055A735FDA54A3AD02B34BBFDBB576738606EB50C661C86E188A3914163275C9A7D6ACF039529D4768F5144955A5ECD9865A731F676E732F484359CA5CAAF91B8CABC4D1315254E5D7678F2C7F8B7DF17828C2E5D22F882D3A93F391D324DDE4571A20EDC2EF76B2B16FF30F73DE3056ECB13AD409BAA298C1AF75A54279082C62314CD1D08AED99803B4A575C97115DC2D06B6AD932EA4493A745BF40E62854488D08FBD940CE60DBD9F9BBBAE77B2240E0DB4339D9DED7FEE93F1B1F0846453E371D459B98C897C3496DB69113201E76B4FD54953396823A261B1D35FF63B73A2DDEDF3D628356182FB618A637D0BE9CC4B14484602A27AA1EBFEF1679A0B76DB456E4094305F9162ABD4EBC1CA0AA57B6A98E618714E28F1A2D10F3BC4F23340823FD99DB2E1E2F3CB65364B4554734F569C09B6857326FD13CDBCD80164756AE2E58186B97238D783FC59EF74931A147163B39B495416591AFA3EDC6F74136885FB9591563588A4DD2703EE1B8093AC55CE82B113EFC46C509330EB90ADFE26339E55F662DC36150A7757F348FB85D04A697954F647D478C8DAD8A1579BBB7E74B7391DEC4457FF7CF2584F8CE9BDE6C37E0B88E8501E091D0211A0CBB17D68FD1EA8B3232AD3BA423EAF733816B416BF6DC3D727E8456A3A05AEBF91C02AB25B19A2C132A5661CCD6564DC975380BABCEA01E2AAABAE4DFD0E4D437BAFAB2677518BF8D246F86A63DF567C382988DEB5E5E4415BA7916B109ACF1261A6AAC5E98F4F1E1276D2300135A66CA928A4BDBF9E8192A90ADB3AA9A16C2D37ACE25B9AFD90337B625A535BF01F232A81F7B072FFDCB9858D4DAFEBC652','{"packages": [], "files": [], "zfs_pools": [], "volume_groups": []}');
  INSERT INTO "sign_in_links" VALUES(X'54EE929CC4B50D1B89250DDB20A3A45E819CDCE00C693DE3A7286E32E67C8C74','2026-12-25T12:36:20.605+00:00','2026-12-26T12:36:20.605+00:00',NULL,'','admin');
  INSERT INTO "tokens" VALUES(1,'environment',X'024B40AD3357F070262380735F84602FB64DF53182C82F8F0A84E1A76D693C8F','2026-12-25T12:36:20.053+00:00','2026-12-25T12:36:20.648+00:00',NULL,'admin',NULL);
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',3);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',38);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
