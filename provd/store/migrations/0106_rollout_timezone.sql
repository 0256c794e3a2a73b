-- The zone of the window. NULL stands for that of provd's machine.
ALTER TABLE renewals ADD COLUMN timezone TEXT;
