/** The texts that are loaded at startup, in one file. */
export const words = import.meta.glob<Record<string, unknown>>(
    [
        "../*.de.json",
        "!../admin*.de.json",
        "!../{governance,exporting,jump,help,search,explore}.de.json",
        "!../content*.de.json",
        "!../{hooks,messages}.de.json",
        "!../{drills,records,review}.de.json",
        "!../privacy.de.json",
        "!../{move,pictures,recovery,security,settings,notifications}.de.json",
        "!../{alerts,approvals,audit,onCall,problems,ringing,rosters,sources}.de.json",
        "!../{setup,trust}.de.json",
        "!../{calls,callOthers,meetings,telephones}.de.json",
        "!../{deadlines,evidence,folder,incidents}.de.json",
    ],
    { eager: true, import: "default" },
);
