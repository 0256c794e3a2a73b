"""The recovery sheet: one page for the day when the dashboard is gone too."""
