"""A confirmation after the inspection counts only for the machine that was shown."""

from attrs import evolve

from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import HostIdentity, Identity, Question
from provd.domain.hosts import Mac
from provd.domain.lifecycle import State

MAC = Mac("52:54:00:00:00:01")
INSPECTED = Identity(
    uuid="4c4c4544-0042-3510-8052-b4c04f4e3132", serials=("G6TN1234",), links=(Link("eth0", MAC),)
)
INSTALLED = evolve(INSPECTED, links=(Link("enp1s0", MAC),))
CONFIRMED = HostIdentity(known=INSPECTED, confirmed=True)


def question(identity, state):
    return identity.question(state, must_confirm=True)


def test_the_question_keeps_its_key_from_the_inspection_to_the_installation():
    inspected = HostIdentity().after_inspection(INSPECTED)
    assert question(inspected, State.PXE_BOOTED) is Question.NEW
    assert inspected.after_request(INSTALLED).undecided.key == INSPECTED.key
    assert evolve(INSPECTED, serials=("G6TN9999",)).key != INSPECTED.key


def test_the_confirmed_machine_is_not_asked_about_again():
    assert CONFIRMED.after_inspection(INSPECTED) == CONFIRMED
    assert CONFIRMED.after_request(INSTALLED).established


def test_another_machine_with_its_mac_and_uuid_is_not_confirmed():
    other = evolve(INSTALLED, serials=("G6TN9999",))
    assert CONFIRMED.after_inspection(other) == CONFIRMED
    assert question(CONFIRMED.after_request(other), State.PXE_BOOTED) is Question.OTHER
    assert not CONFIRMED.after_request(evolve(INSTALLED, serials=())).established


def test_a_machine_without_a_serial_number_is_confirmed_only_after_its_answer_file():
    assert HostIdentity().after_inspection(evolve(INSPECTED, serials=())) == HostIdentity()


def test_a_trusted_first_machine_is_not_asked_about():
    assert question(HostIdentity(trusts_first=True).after_inspection(INSPECTED), State.PXE_BOOTED) is None


def test_an_early_confirmation_holds_only_for_the_same_key():
    shown = evolve(INSPECTED, serials=("G6TN1234", "BOARD77"), product="NUC11")
    confirmed = HostIdentity(known=shown, confirmed=True)
    assert confirmed.after_request(evolve(shown, links=INSTALLED.links), is_confirmed_early=True).established
    similar = evolve(shown, serials=("BOARD77",), product="NUC8")
    assert confirmed.after_request(similar).established
    installed = confirmed.after_request(similar, is_confirmed_early=True).after_installation(())
    assert question(installed, State.INSTALLED) is Question.NEW


def test_characters_that_the_live_system_drops_do_not_change_the_key():
    assert evolve(INSPECTED, product="NUC 11 2.5").key == evolve(INSTALLED, product='NUC® 11 2.5"').key
