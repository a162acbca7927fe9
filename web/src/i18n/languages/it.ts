/** The texts that are loaded at startup, in one file. */
export const words = import.meta.glob<Record<string, unknown>>(
    [
        "../*.it.json",
        "!../admin*.it.json",
        "!../{governance,exporting,jump,help,search,explore}.it.json",
        "!../content*.it.json",
        "!../{hooks,messages}.it.json",
        "!../{drills,records,review}.it.json",
        "!../privacy.it.json",
        "!../{move,pictures,recovery,security,settings,notifications}.it.json",
        "!../{alerts,approvals,audit,onCall,problems,ringing,rosters,sources}.it.json",
        "!../{setup,trust}.it.json",
        "!../{calls,callOthers,meetings,telephones}.it.json",
        "!../{deadlines,evidence,folder,incidents}.it.json",
    ],
    { eager: true, import: "default" },
);
