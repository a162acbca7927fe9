"""The people, places and templates of a seed.

Texts consist of marker words. Whatever the server puts around them, they tell which alert a message is about, what kind of
notice it is, and in which language: "headingfrench alder" is the French title of the alert "alder".
"""

from dataclasses import dataclass, field
from random import Random

from house import Json, user_id

LANGUAGES = {"en": "english", "de": "german", "fr": "french", "it": "italian"}
NAMES = "amsler brunner caduff dubois egger favre gerber huber imhof jaggi keller lanz meier naef".split()
PLACES = ["laundry", "pharmacy", "kitchen"]
ALERT_WORDS = """alder birch cedar damson elder ginkgo hazel juniper larch maple olive poplar quince rowan spruce teak walnut
    willow acacia bamboo cypress laurel magnolia""".split()
ANSWER_WORDS = ["coming", "unable", "later"]
UPDATE_WORDS = ["newsalpha", "newsbravo", "newscharlie"]
END_WORD = "allclear"
EXTERNAL = ("email", "sms", "voice")
EMERGENCY_NUMBERS = ["117", "118", "144"]
HABITS = ["attended"] * 5 + ["rings_out", "voicemail", "busy_once", "unknown"]


@dataclass
class Member:
    """A person or a place."""

    name: str
    is_place: bool = False
    language: str = ""
    extension: str = ""
    mobile: str = ""
    phone: str = ""
    email: str = ""
    has_chat: bool = False
    desktop: str = ""

    def addresses(self, channel: str) -> list[str]:
        all_addresses = {
            "voice": [self.extension, self.mobile, self.phone],
            "sms": [self.mobile],
            "email": [self.email],
            "chat": [self.has_chat and self.name],
            "desktop": [self.desktop and self.name],
        }
        return [address for address in all_addresses[channel] if address and address not in EMERGENCY_NUMBERS]

    def target(self) -> Json:
        return {"kind": "place", "id": self.name} if self.is_place else {"kind": "person", "id": user_id(self.name)}


@dataclass
class Template:
    """The first language is the template's own. Those of the server have no marker words, and so no languages here."""

    id: str
    severity: str
    audience: list[Member]
    steps: list[list[str]]
    languages: list[str]
    blank: str = "place"

    def uses(self, channel: str) -> bool:
        return channel not in EXTERNAL or any(channel in step for step in self.steps)

    def language_for(self, member: Member) -> str:
        code = member.language.partition("-")[0]
        return code if code in self.languages else self.languages[0]

    def plan(self) -> Json:
        def wording(code: str) -> Json:
            name = LANGUAGES[code]
            answers = [word + name for word in ANSWER_WORDS]
            return {"language": code, "title": f"heading{name} {{place}}", "text": f"body{name}", "answers": answers}

        steps = [{"audience": [], "wait_seconds": 5} | {channel: channel in step for channel in EXTERNAL} for step in self.steps]
        steps[0]["audience"] = [member.target() for member in self.audience]
        steps[-1]["wait_seconds"] = 3600

        own, *translations = map(wording, self.languages)
        plan = own | {"severity": self.severity, "lifetime_seconds": 7200, "steps": steps}
        return plan | ({"translations": translations} if translations else {})


@dataclass
class Alert:
    """What the sender has done. `confirmed_at` is when the server responded."""

    word: str
    template: Template
    raised_at: float
    is_drill: bool = False
    is_ignored: bool = False
    id: str = ""
    confirmed_at: float = 0
    updates: list[str] = field(default_factory=list)
    is_closed: bool = False

    @property
    def is_real(self) -> bool:
        return not self.is_drill and self.template.severity != "information"


class World:
    def __init__(self, seed: int, is_basic: bool) -> None:
        self.seed = seed
        self.is_basic = is_basic
        self.random = Random(seed)
        self.has_modem = self.random.random() < 0.6

        people = [self.person(index, name) for index, name in enumerate(NAMES)]
        places = [self.place(index, name) for index, name in enumerate(PLACES)]
        self.members = [Member("admin"), *people, *places]

        # Every seed has these cases, with different people.
        unreachable, careless, commuter, *others = self.random.sample(people, len(people))
        unreachable.extension = "4404"
        unreachable.mobile = unreachable.phone = unreachable.desktop = ""
        unreachable.has_chat = True
        careless.extension = self.random.choice(EMERGENCY_NUMBERS)
        commuter.extension = "4408"
        commuter.mobile = "+41795550199"
        for member in others[:3]:
            member.extension = "4500"
        for member in others[3:5] + ([] if is_basic else places[:1]):
            member.extension = "4501"

        numbers = sorted({number for member in self.members for number in member.addresses("voice")})
        self.habits = {number: self.random.choice(HABITS) for number in numbers}
        self.habits |= {"4404": "unknown", "4408": "rings_out", "4500": "attended", "4501": "attended", commuter.mobile: "attended"}

        # Who picks up. At the second shared phone, it may be a visitor.
        self.attendants: dict[str, Member | None] = {number: self.random.choice(self.owners("voice", number)) for number in numbers}
        if self.random.random() < 0.4:
            self.attendants["4501"] = None

    def maybe(self, chance: float, value: str) -> str:
        return value if self.random.random() < chance else ""

    def desktop(self, chance: float) -> str:
        return self.maybe(chance, self.random.choice(["works", "works", "no_sound", "works" if self.is_basic else "no_screen"]))

    def person(self, index: int, name: str) -> Member:
        return Member(
            name,
            language=self.random.choice(["", "de-CH", "pt", *LANGUAGES]),
            extension=self.maybe(0.6, f"41{index:02}"),
            mobile=self.maybe(0.6, f"+417955501{index:02}"),
            phone=self.maybe(0.2, f"+414455501{index:02}"),
            email=self.maybe(0.7, f"{name}@clinic.test"),
            has_chat=self.random.random() < 0.3,
            desktop=self.desktop(0.2),
        )

    def place(self, index: int, name: str) -> Member:
        return Member(name, is_place=True, extension=self.maybe(0 if self.is_basic else 0.7, f"42{index:02}"), desktop=self.desktop(0.6))

    def template(self, name: str) -> Template:
        random = self.random
        severity = random.choice(["critical", "critical", "urgent", "urgent", "information"])
        audience = random.sample(self.members[1:], random.randint(4, 10))
        steps = [random.sample(EXTERNAL, random.randint(1, 3)) for _ in range(random.choice([1, 1, 2]))]
        languages = random.sample(list(LANGUAGES), 1 if self.is_basic else random.randint(2, 4))
        return Template(name, severity, audience, steps, languages)

    def owners(self, channel: str, address: str) -> list[Member]:
        return [member for member in self.members if address in member.addresses(channel)]

    def choice(self, name: str, alert: Alert, channel: str) -> int | None:
        """What somebody answers on a channel. It does not depend on the order in which threads ask."""
        chance = 0.7 if channel == "voice" else 0.25
        if alert.is_ignored or Random(f"{self.seed} {name} {alert.word} {channel}").random() > chance:
            return None
        return Random(f"{self.seed} {name} {alert.word}").randint(1, len(ANSWER_WORDS))
