// What happens in the simulation, drawn from a seed before anything runs: two versions of the client get the same month.

/** Mulberry32. */
export function generator(seed) {
    let state = seed;
    return () => {
        state = (state + 0x6d2b79f5) | 0;
        let mixed = Math.imul(state ^ (state >>> 15), state | 1);
        mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
        return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
    };
}

/** Each happens at least once, and then once for every eight people. */
const INCIDENTS = ["lost browser", "changed password", "reset password", "transfer", "killed node"];
const SHIFTS_A_DAY = 3;
const WARD_SIZE = 10;

export function makePlan({ seed, people: count, days }) {
    const random = generator(seed);
    const pick = (list) => list[Math.floor(random() * list.length)];
    const shuffled = (list) =>
        list
            .map((item) => [random(), item])
            .sort(([one], [other]) => one - other)
            .map(([, item]) => item);
    const total = days * SHIFTS_A_DAY;
    const wards = Math.ceil(count / WARD_SIZE);
    const people = Array.from({ length: count }, (_, index) => ({
        name: `p${index}`,
        ward: index % wards,
        hasOwnDevice: index % 3 === 0,
        savesKey: index % 4 === 1,
        // Every fifth person is new: they are in the rooms, but sign in later. One in 15 leaves, and never returns.
        from: index % 5 === 4 ? Math.ceil(total * (0.2 + 0.5 * random())) : 0,
        until: index % 15 === 11 ? Math.ceil(total * (0.3 + 0.4 * random())) : Infinity,
    }));
    const names = (selects) => people.filter(selects).map(({ name }) => name);
    const rooms = [
        ...Array.from({ length: wards }, (_, ward) => ({
            history: "shared",
            members: names((one) => one.ward === ward),
        })),
        { history: "joined", members: names((_, index) => index % 2 === 0) },
        ...Array.from({ length: Math.ceil(count / 3) }, () => ({
            history: "shared",
            members: shuffled(names(() => true)).slice(0, 2),
        })),
        { history: "shared", isImported: true, members: names(({ from }) => from === 0).slice(0, 5) },
    ];
    const members = rooms.map((room) => new Set(room.members));
    const incidents = Array.from({ length: Math.ceil(count / 8) }, () => INCIDENTS)
        .flat()
        .map((kind) => ({ kind, shift: Math.floor(total * (0.35 + 0.6 * random())) }));
    const worked = new Map();
    const shifts = Array.from({ length: total }, (_, number) => {
        const present = people.filter(({ from, until }) => from <= number && number < until);
        // Those who have rested longest come first, but not always.
        const rested = present.map((person) => [(worked.get(person) ?? -9) + 4 * random(), person]);
        const crew = rested.sort(([one], [other]) => one - other).slice(0, Math.max(2, Math.round(count / 10)));
        const events = incidents.filter(({ shift }) => shift === number).map(({ kind }) => ({ kind }));
        for (const event of events) {
            const veterans = present.filter((person) => worked.has(person));
            const owners = veterans.filter((person) => person.hasOwnDevice);
            const forgetful = veterans.filter((person) => !person.savesKey);
            const candidates = { "lost browser": owners, "reset password": forgetful }[event.kind];
            event.name = pick(candidates?.length ? candidates : veterans).name;
            if (event.kind !== "transfer") continue;
            const group = pick([0, wards]);
            const outside = present.filter(({ name }) => !members[group].has(name));
            Object.assign(event, { room: group, joins: pick(outside)?.name });
            // The first member invites the others.
            event.leaves = pick([...members[group]].slice(1));
            members[group].delete(event.leaves);
            if (event.joins) members[group].add(event.joins);
        }
        for (const name of names(({ from }) => from > 0 && from === number)) {
            events.push({ kind: "import", name });
            members.at(-1).add(name);
        }
        const sessions = crew.map(([, person]) => {
            worked.set(person, number);
            const own = rooms.map((_, index) => index).filter((index) => members[index].has(person.name));
            const writes = Array.from({ length: own.length > 0 ? 1 + Math.floor(random() * 3) : 0 }, () => ({
                room: pick(own),
                losesKeys: random() < 0.05,
            }));
            const shared = !person.hasOwnDevice || random() < 0.25;
            return { name: person.name, shared, writes, closesWindow: random() < 0.3 };
        });
        return { events, sessions };
    });
    return { people, rooms, shifts };
}
