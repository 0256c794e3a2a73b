-- NULL stands for the zone of provd's machine. provd stores its name at the next start.
ALTER TABLE update_schedule ADD COLUMN timezone TEXT;
