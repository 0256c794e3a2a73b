# For GitHub and Gitea.
name: Report a success or a fault
description: Tell us how provd worked on your hardware. A success helps as much as a fault.
body:
  - type: dropdown
    id: result
    attributes:
      label: Result
      options:
        - It worked
        - It worked after I changed something
        - It failed
        - It lost data, or said something untrue
    validations:
      required: true
  - type: checkboxes
    id: steps
    attributes:
      label: What did you run?
      options:
        - label: The first look (provd recovery check --ssh)
        - label: provd doctor
        - label: A test installation (provd selftest)
        - label: A rehearsal (provd host rebuild --rehearse)
        - label: An installation or a rebuild
        - label: An update
        - label: A recovery from a dead node
  - type: textarea
    id: report
    attributes:
      label: Output of provd report --public
      description: >-
        It has no names, addresses or serial numbers. Do not attach a report without --public, which has them.
        Leave this empty if you have not installed provd.
      render: text
  - type: textarea
    id: details
    attributes:
      label: What happened?
      description: >-
        For a fault, add the command and its message, without your names and addresses. For a PXE boot, name the
        kind of your router, and what the machine's screen showed.
