"""An installer image that can start the live system."""

from deploy.lab.homelab import Lab
from provd.baremetal.images.library import ImageLibrary
from provd.config.provisioning import load_config
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store
from provd.store.host_changes import AppState

IMAGE = "lab"


async def import_live_image(lab: Lab, store: Store) -> None:
    """Import the lab's ISO into the image library. Call it before the daemon starts."""
    library = ImageLibrary(load_config(lab.configuration, {}), AppState(store, ChangeSignal()))
    await library.import_iso(lab.iso, by="a test", name=IMAGE)
