at: 1798403848
key: TNKD-6QNZ-BTAT-TI4A-AGZD-IIUK-4HBR-SZ3R
hosts:
- id: 1
  hostname: pve3
  mac: 02:00:00:00:01:03
  server_type: nuc
  options: {}
  state: registered
  state_since: '2026-12-27T20:37:15.313Z'
  registered_at: '2026-12-27T20:37:15.313Z'
  ip: null
  hardware_id: null
  memory_mib: null
  inventory_pending: false
  retry_until: null
  protected: null
  armed_until: null
  operation_id: null
  expected: null
  expected_by: null
  attention: null
  health:
    node: pve3
    host_id: 1
    status: well
    message: pve3 is online. provd has not read its pools.
    since: null
    needs_attention: false
    online: true
    degraded: []
    pools_checked_at: null
    pending_updates: null
    needs_restart: false
    settings_saved_at: null
  usual: null
  builds: []
- id: 2
  hostname: spare
  mac: 02:00:00:00:01:04
  server_type: nuc
  options: {}
  state: registered
  state_since: '2026-12-27T20:37:18.955Z'
  registered_at: '2026-12-27T20:37:18.955Z'
  ip: null
  hardware_id: null
  memory_mib: null
  inventory_pending: false
  retry_until: null
  protected: null
  armed_until: null
  operation_id: 1
  expected: null
  expected_by: null
  attention: null
  health: null
  usual: null
  builds:
  - id: 1
    kind: inspection
    outcome: null
    started_at: '2026-12-27T20:37:22.610Z'
    finished_at: null
next: null
