/** The texts that are loaded at startup, in one file. */
export const words = import.meta.glob<Record<string, unknown>>(
    [
        "../*.en.json",
        "!../admin*.en.json",
        "!../{governance,exporting,jump,help,search,explore}.en.json",
        "!../content*.en.json",
        "!../{hooks,messages}.en.json",
        "!../{drills,records,review}.en.json",
        "!../privacy.en.json",
        "!../{move,pictures,recovery,security,settings,notifications}.en.json",
        "!../{alerts,approvals,audit,onCall,problems,ringing,rosters,sources}.en.json",
        "!../{setup,trust}.en.json",
        "!../{calls,callOthers,meetings,telephones}.en.json",
        "!../{deadlines,evidence,folder,incidents}.en.json",
    ],
    { eager: true, import: "default" },
);
