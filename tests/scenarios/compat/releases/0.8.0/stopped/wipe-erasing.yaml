at: 1798843767
members:
- pve1
- pve2
guests: {}
maintenance: []
token: ec2b121827f94c3e0bb122b36abca661
disk: nvme0n1
rows: |
  INSERT INTO "activity" VALUES(1,'2027-01-01T22:49:25.852+00:00','access.token_created','info','token environment with the role admin set by the configuration',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(2,'2027-01-01T22:49:26.015+00:00','image.imported','info','token environment imported proxmox-ve_9.2-1 (Proxmox VE 9.2-1, 0 MiB), now the default image',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(3,'2027-01-01T22:49:26.170+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:D72i9L7e8GDZybYAWWSxYkfFGgB1cQxCKoxMG6JomJw of pve2 at the first SSH connection; to accept another one, run `provd cluster forget pve2`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(4,'2027-01-01T22:49:26.170+00:00','cluster.host_key_pinned','info','pinned the host key SHA256:3DzIthZAD0N6e+4iOatXey4h1OuUpcSKzMTj5r0mjAA of pve1 at the first SSH connection; to accept another one, run `provd cluster forget pve1`',NULL,'',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(5,'2027-01-01T22:49:26.585+00:00','host.registered','info','pve3 registered by token environment: 02:00:00:00:01:03, NUC',1,'pve3',NULL,NULL,NULL,'');
  INSERT INTO "activity" VALUES(6,'2027-01-01T22:49:26.973+00:00','wipe.started','info','disk erasure started by token environment',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(7,'2027-01-01T22:49:27.013+00:00','host.power','info','Action needed: start or reboot the machine by hand, and choose PXE boot (F12 on most machines)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(8,'2027-01-01T22:49:27.167+00:00','host.script_fetched','info','127.0.0.1 fetched its boot script: live system',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(9,'2027-01-01T22:49:27.204+00:00','boot.kernel','info','downloaded the installer kernel: 791 bytes',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(10,'2027-01-01T22:49:27.279+00:00','boot.live_system','info','downloaded the live system: 41.3 KiB',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(11,'2027-01-01T22:49:27.431+00:00','wipe.machine','info','the machine runs the live system: NUC13ANHi5, serial G6AN000103 / BTAN000103, UUID 9f1c2b00-5d3a-4c86-9be1-020000000103; disks: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(12,'2027-01-01T22:49:27.431+00:00','wipe.undecided','warning','pve3 has disks that are not confirmed yet: /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103). Select the disks to erase on the page of the operation. Nothing is erased until then',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(13,'2027-01-01T22:49:27.578+00:00','wipe.decided','info','token environment selected /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "activity" VALUES(14,'2027-01-01T22:49:27.639+00:00','host.erased','info','the machine was told to erase /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103)',1,'pve3',1,'registered','registered','');
  INSERT INTO "activity" VALUES(15,'2027-01-01T22:49:27.692+00:00','wipe.disk','info','erasing /dev/nvme0n1 (Samsung SSD 980 PRO 1TB, serial S6B0NX000103): overwrite',1,'pve3',1,NULL,NULL,'');
  INSERT INTO "baselines" VALUES(1,'{}');
  INSERT INTO "cluster_certificates" VALUES('DD:3A:16:1A:8E:6D:3F:10:52:31:45:D0:34:29:C9:FC:94:2D:4B:F8:AC:AA:49:7C:D7:AE:CB:F8:91:B5:EE:E7');
  INSERT INTO "cluster_certificates" VALUES('2D:A6:0B:F8:05:7F:5E:DC:F7:70:2C:8D:66:53:BA:9D:87:09:83:19:B4:91:2D:49:A6:D9:33:A5:6F:E0:CF:E2');
  INSERT INTO "cluster_members" VALUES('pve2','127.77.0.2','2D:A6:0B:F8:05:7F:5E:DC:F7:70:2C:8D:66:53:BA:9D:87:09:83:19:B4:91:2D:49:A6:D9:33:A5:6F:E0:CF:E2','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKp9J2OfkvIoN8+cOL8C7G8gmQV2oC4urm1fnOK9sNW6"]','2027-01-01T22:49:26.100+00:00');
  INSERT INTO "cluster_members" VALUES('pve1','127.77.0.1','DD:3A:16:1A:8E:6D:3F:10:52:31:45:D0:34:29:C9:FC:94:2D:4B:F8:AC:AA:49:7C:D7:AE:CB:F8:91:B5:EE:E7','["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINyiy1ngT1pyrO3HRC4phPbXUOhSH4OkR/W1vuPWwpKr"]','2027-01-01T22:49:26.100+00:00');
  INSERT INTO "duties" VALUES('judge','','2027-01-01T22:49:25.942+00:00','2027-01-01T22:49:25.944+00:00','2027-01-01T22:49:25.944+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('tasks','','2027-01-01T22:49:25.943+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('update_news','','2027-01-01T22:49:25.936+00:00','2027-01-01T22:49:25.936+00:00','2027-01-01T22:49:25.936+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('survey','','2027-01-01T22:49:25.942+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('watch','','2027-01-01T22:49:25.943+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('images','','2027-01-01T22:49:25.942+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('threads','','2027-01-01T22:49:25.943+00:00',NULL,NULL,NULL,0,'');
  INSERT INTO "duties" VALUES('certificates','','2027-01-01T22:49:25.943+00:00','2027-01-01T22:49:25.964+00:00','2027-01-01T22:49:25.964+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('verification','','2027-01-01T22:49:25.944+00:00','2027-01-01T22:49:25.965+00:00','2027-01-01T22:49:25.965+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('history','','2027-01-01T22:49:25.943+00:00','2027-01-01T22:49:25.965+00:00','2027-01-01T22:49:25.965+00:00',NULL,0,'');
  INSERT INTO "duties" VALUES('saved_files','','2027-01-01T22:49:25.943+00:00','2027-01-01T22:49:25.965+00:00','2027-01-01T22:49:25.965+00:00',NULL,0,'');
  INSERT INTO "hosts" VALUES(1,'pve3','02:00:00:00:01:03','nuc','{}','registered','2027-01-01T22:49:26.585+00:00','2027-01-01T22:49:26.585+00:00',NULL,NULL,'[]',NULL,NULL,'',NULL,NULL);
  INSERT INTO "identities" VALUES(1,'{"uuid": "", "serials": ["BTAN000103"], "product": "", "links": [], "disks": []}',1,NULL,0);
  INSERT INTO "images" VALUES(1,'proxmox-ve_9.2-1','pve','9.2-1','90d0b82d20417d4d22ff00341e03b52a10642dad1e4865d6116185f1da064931',67584,67584,'dd2a3152696db442b42f773b10f9cadba16cc94d25cce9b8fb1fe1621fc4d5ff','2027-01-01T22:49:26.015+00:00',1);
  INSERT INTO "locks" VALUES('host/1',1,'2027-01-01T22:49:26.973+00:00');
  INSERT INTO "member_machines" VALUES('pve2','lab','["127.77.0.2"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:02"}], "disks": []}','2027-01-01T22:49:26.472+00:00',0);
  INSERT INTO "member_machines" VALUES('pve1','lab','["127.77.0.1"]','{"uuid": "", "serials": [], "product": "", "links": [{"name": "eno1", "mac": "02:00:00:00:ee:01"}], "disks": []}','2027-01-01T22:49:26.568+00:00',0);
  INSERT INTO "network_boots" VALUES('02:00:00:00:01:03');
  INSERT INTO "operations" VALUES(1,1,'pve3','wipe','token environment','2027-01-01T22:49:26.973+00:00',NULL,'',NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,1,'[]','[]','',0,NULL);
  INSERT INTO "own_access" VALUES(1,NULL,NULL);
  INSERT INTO "recovery" VALUES(1,'E9D07334B1AC7462',NULL,NULL,0,'',NULL,NULL,'','','[]','[]',NULL,NULL,'[]',NULL,'{}');
  INSERT INTO "sign_in_links" VALUES(X'AAC55EB0A31F294EA34A688B7BA8B634A71DCDBC043433E3D78A6E55D4D2CE24','2027-01-01T22:49:25.949+00:00','2027-01-02T22:49:25.949+00:00',NULL,'','admin');
  INSERT INTO "steps" VALUES(1,0,'boot_live','Boot the live system','live',1,'2027-01-01T22:49:26.973+00:00','2027-01-01T22:49:27.481+00:00','done','',6,0);
  INSERT INTO "steps" VALUES(1,1,'confirm_disks','Verify machine and disks','live',1,'2027-01-01T22:49:27.481+00:00','2027-01-01T22:49:27.673+00:00','done','',12,0);
  INSERT INTO "steps" VALUES(1,2,'erase','Erase the disks','erase',1,'2027-01-01T22:49:27.673+00:00',NULL,NULL,'',14,0);
  INSERT INTO "tokens" VALUES(1,'environment',X'69A49CB7D63264517BD9D925E46D957015C9947D58240024DED224388050890C','2027-01-01T22:49:25.852+00:00','2027-01-01T22:49:25.964+00:00',NULL,'admin',NULL);
  INSERT INTO "wipes" VALUES(1,'{"disks": [{"names": ["S6B0NX000103", "eui.0025380001030001"], "device": "/dev/nvme0n1", "model": "Samsung SSD 980 PRO 1TB", "serial": "S6B0NX000103", "size": 1000204886016, "usb": false, "state": "erasing", "percent": 10, "method": "overwrite", "detail": "", "started_at": "2027-01-01T22:49:27.693+00:00", "ended_at": null}], "offered_at": "2027-01-01T22:49:26.973+00:00", "offered_until": "2027-01-01T23:34:26.973+00:00", "machine": {"uuid": "9f1c2b00-5d3a-4c86-9be1-020000000103", "serials": ["G6AN000103", "BTAN000103"], "product": "NUC13ANHi5", "links": [{"name": "eth0", "mac": "02:00:00:00:01:03"}, {"name": "eth1", "mac": "12:00:00:00:01:03"}], "disks": []}, "boot": "ca9f58bc-1944-4e6c-9faf-a8d34c85564e", "ordered_at": "2027-01-01T22:49:27.639+00:00", "heard_at": "2027-01-01T22:49:27.693+00:00", "interrupted": false, "provd": "0.8.0"}');
  DELETE FROM "sqlite_sequence";
  INSERT INTO "sqlite_sequence" VALUES('operations',1);
  INSERT INTO "sqlite_sequence" VALUES('sessions',0);
  INSERT INTO "sqlite_sequence" VALUES('snapshots',0);
  INSERT INTO "sqlite_sequence" VALUES('tokens',1);
  INSERT INTO "sqlite_sequence" VALUES('activity',15);
  INSERT INTO "sqlite_sequence" VALUES('images',1);
  INSERT INTO "sqlite_sequence" VALUES('hosts',1);
