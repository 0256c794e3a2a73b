"""The owner's server for notifications and heartbeats."""

from quart import request
from quart_trio import QuartTrio

from provd.web.http import server


class Target:
    def __init__(self, clock):
        self.works = True
        self.notifications = []
        self.heartbeats = []
        self._clock = clock

    async def start(self, nursery):
        """Return its URL."""
        app = QuartTrio(__name__)
        app.add_url_rule("/alarms", view_func=self._notify, methods=["POST"])
        app.add_url_rule("/heartbeat", view_func=self._beat, methods=["GET", "POST"])
        [(_, port)] = await nursery.start(server.serve, app, [server.listen("127.0.0.1:0")])
        return f"http://127.0.0.1:{port}"

    async def _notify(self):
        sent = await request.get_json()
        if not self.works:
            return "", 503
        self.notifications.append(sent["data"] | {"event": sent["type"], "at": self._clock.now})
        return ""

    async def _beat(self):
        self.heartbeats.append(self._clock.now)
        return "OK"
