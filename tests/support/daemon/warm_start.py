"""What each daemon would compile for itself: routes, templates and parsers. Only the fork server imports it.

The daemons of `deploy/try`, of the virtual machines and of the systemd containers start without it.
"""

import gc
from unittest.mock import MagicMock

from quart import Quart

from provd.baremetal.installer import answer_schema
from provd.config import yaml_file
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypesFile
from provd.domain.baremetal.hardware import Hardware
from provd.store import json_columns
from provd.web.app import create_app
from provd.web.rendering import environment
from tests.package.web.shared_routes import SharedRoutes

Quart.url_map_class = SharedRoutes
create_app(MagicMock(config=MagicMock(dashboard_url="http://127.0.0.1"))).url_map.update()

for name in environment().list_templates():
    environment().get_template(name)

for kind in (Config, ServerTypesFile):
    yaml_file.PARSER.get_structure_hook(kind)
answer_schema.PARSER.get_structure_hook(answer_schema.AnswerFile)
json_columns.CONVERTER.get_structure_hook(Hardware)

gc.collect()
gc.freeze()
