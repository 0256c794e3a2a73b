-- New nodes get the repository that needs no subscription, unless their profile names one.
ALTER TABLE created_cluster ADD COLUMN no_subscription INTEGER NOT NULL DEFAULT 0;

-- For how long provd has seen that the node cannot get all updates. NULL: it can.
ALTER TABLE pending_updates ADD COLUMN hindered_seconds REAL;
