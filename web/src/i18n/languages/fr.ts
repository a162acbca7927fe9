/** The texts that are loaded at startup, in one file. */
export const words = import.meta.glob<Record<string, unknown>>(
    [
        "../*.fr.json",
        "!../admin*.fr.json",
        "!../{governance,exporting,jump,help,search,explore}.fr.json",
        "!../content*.fr.json",
        "!../{hooks,messages}.fr.json",
        "!../{drills,records,review}.fr.json",
        "!../privacy.fr.json",
        "!../{move,pictures,recovery,security,settings,notifications}.fr.json",
        "!../{alerts,approvals,audit,onCall,problems,ringing,rosters,sources}.fr.json",
        "!../{setup,trust}.fr.json",
        "!../{calls,callOthers,meetings,telephones}.fr.json",
        "!../{deadlines,evidence,folder,incidents}.fr.json",
    ],
    { eager: true, import: "default" },
);
