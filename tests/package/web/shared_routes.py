"""Apps with the same routes share one URL map, because compiling it takes longer than most tests."""

from copy import deepcopy

from quart.routing import QuartMap

MAPS = {}


class SharedRoutes:
    """A `url_map_class`. A map has only the names of the endpoints, so each app keeps its own functions."""

    def __init__(self, **options):
        self.converters = dict(QuartMap.default_converters)
        self._options = options
        self._rules = []
        self._map = None

    def add(self, rule):
        self._rules.append(rule)
        self._map = None

    def __getattr__(self, name):
        if self._map is None:
            key = repr((self._options, self.converters, [vars(rule) for rule in self._rules]))
            if key not in MAPS:
                MAPS[key] = QuartMap(deepcopy(self._rules), converters=self.converters, **self._options)
            self._map = MAPS[key]
        return getattr(self._map, name)
