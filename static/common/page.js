// The module of all pages. Most pages also have their own.

import "../events/live.js";
import "../hosts/downloads.js";
import "../hosts/machines.js";
import "./moved.js";
import "./plan.js";
import { wireCopying } from "./copy.js";
import { toggleDrawer, wireDrawer } from "./drawer.js";
import { wireDialogs } from "./forms.js";
import { wireMenus } from "./menu.js";
import { wireShortcuts } from "./shortcuts.js";
import { wireSlowReads } from "./slow-reads.js";
import { wireTheme } from "./theme.js";

wireCopying();
wireDialogs();
wireMenus();
wireTheme();
wireDrawer();
wireSlowReads();
wireShortcuts(toggleDrawer);
