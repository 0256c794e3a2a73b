// The page Updates.

import "../cluster/rollout.js";
import "./schedule.js";
import { wireClusterUpdates } from "../cluster/updates.js";

wireClusterUpdates();
