"""The tables of the monitoring: node readings, node history, alarms and the progress of notifications.

The code that checks nodes and sends notifications is in `provd/monitoring`.
"""
