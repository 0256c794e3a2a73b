"""Compares what the cancel dialog has said with what the cancellation has then done."""

import re

from attrs import frozen

from scenarios.steps.scenarios import NAME, Scenario


@frozen
class Prediction:
    scenario: Scenario
    operation: int
    sentences: list[str]
    had_failed: bool
    erasures: int

    @classmethod
    async def read(cls, scenario):
        progress = await scenario.world.call("GET", f"/api/operations/{scenario.running}/progress")
        had_failed = (await scenario.host())["state"] == "failed"
        return cls(scenario, scenario.running, progress["undo"], had_failed, scenario.machine.wipes())

    async def check(self):
        """Call it when the cancellation has ended, and provd has done what it does by itself."""
        world = self.scenario.world
        said = " ".join(self.sentences)
        print("=== predicted:", said)
        assert said
        if not world.rows("SELECT 1 FROM hosts WHERE id = 1"):
            return
        cluster = world.cluster.read()
        left = await self.scenario.unfinished()
        page = (await world.client.get("/hosts/1")).text
        has_failed = 'id="status" data-state="failed"' in page
        assert has_failed == (self.had_failed or "is marked as failed" in said), said
        is_home = all(guest.node == NAME for guest in cluster.guests)
        facts = {
            "They stay there until you repair": "return_guests" in left and not is_home,
            "brings it back with its guests": is_home and "return_old_system" not in left,
            "provd ends the HA maintenance": not cluster.ha_maintenance,
            "stays in HA maintenance until": "end_maintenance" in left,
            "is not in maintenance": not cluster.ha_maintenance,
            "provd arms HA again": not cluster.ha_disarmed,
            "provd enables the replication": not any(job.disable for job in cluster.replication),
            r"stay off until you repair \w+\.": "start_again" in left or "start_guests" in left,
            f"{NAME} (keeps its system and )?stays in the cluster": NAME in cluster.nodes,
            "stays removed|from the cluster again": NAME not in cluster.nodes,
            r"No disk (of \w+ )?was": self.scenario.machine.wipes() == self.erasures,
            "cannot continue without a reinstallation": not (await self.scenario.host())["retry_until"],
        }
        is_called_off = "provd calls it off" in said and self._is_reboot_called_off()
        facts["back from its reboot"] = is_called_off or not left
        assert [words for words, holds in facts.items() if re.search(words, said) and not holds] == [], said

    def _is_reboot_called_off(self):
        query = "SELECT before_restart FROM updates WHERE operation_id = ?"
        return self.scenario.world.rows(query, self.operation) == [(None,)]
