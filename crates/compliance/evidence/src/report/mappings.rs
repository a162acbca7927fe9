//! For which articles each line can matter. This helps an auditor to find things, and is no legal opinion. Whoever changes
//! a mapping changes its date.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A law or standard whose articles a report can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Framework {
    /// Regulation (EU) 2022/2554.
    Dora,
    /// Directive (EU) 2022/2555.
    Nis2,
    /// FINMA Circular 2023/1 and Guidance 05/2020.
    Finma,
    /// The HIPAA Security Rule.
    Hipaa,
    /// ISO/IEC 27001:2022.
    Iso27001,
}

pub(super) struct Mapping {
    pub(super) name: &'static str,
    /// The day as of which it was made.
    pub(super) date: &'static str,
    /// The ids of lines, separated by spaces, and their articles.
    articles: &'static [(&'static str, &'static str)],
}

impl Framework {
    pub(super) const fn mapping(self) -> &'static Mapping {
        match self {
            Self::Dora => &DORA,
            Self::Nis2 => &NIS2,
            Self::Finma => &FINMA,
            Self::Hipaa => &HIPAA,
            Self::Iso27001 => &ISO_27001,
        }
    }

    pub(super) fn articles(self, line: &str) -> Option<&'static str> {
        let found = self.mapping().articles.iter().find(|(lines, _)| lines.split(' ').any(|id| id == line));
        found.map(|(_, articles)| *articles)
    }
}

const DORA: Mapping = Mapping {
    name: "DORA, Regulation (EU) 2022/2554",
    date: "2026-12-26",
    articles: &[
        ("availability drills site_drills outage_rehearsals continuity_plan", "Art. 11"),
        ("restores", "Art. 12"),
        ("access_review administrators upgrades", "Art. 9(4)"),
        ("incidents", "Art. 17"),
        ("incident_reports", "Art. 19; Regulation (EU) 2025/301, Art. 5"),
        ("training", "Art. 13(6)"),
    ],
};

const NIS2: Mapping = Mapping {
    name: "NIS2, Directive (EU) 2022/2555",
    date: "2026-12-26",
    articles: &[
        ("incidents", "Art. 21(2)(b)"),
        ("availability restores drills site_drills outage_rehearsals continuity_plan", "Art. 21(2)(c)"),
        ("training", "Art. 21(2)(g)"),
        ("access_review administrators", "Art. 21(2)(i)"),
        ("incident_reports", "Art. 23(4)"),
    ],
};

const FINMA: Mapping = Mapping {
    name: "FINMA",
    date: "2026-12-26",
    articles: &[
        (
            "availability restores drills site_drills outage_rehearsals incidents continuity_plan",
            "Circular 2023/1",
        ),
        ("incident_reports", "Guidance 05/2020"),
    ],
};

const HIPAA: Mapping = Mapping {
    name: "HIPAA Security Rule, 45 CFR",
    date: "2026-12-26",
    articles: &[
        ("access_review administrators", "164.308(a)(4)"),
        ("training", "164.308(a)(5)"),
        ("incidents", "164.308(a)(6)"),
        ("restores drills site_drills outage_rehearsals continuity_plan", "164.308(a)(7)"),
        ("audit_log security_log forwarding", "164.312(b)"),
    ],
};

const ISO_27001: Mapping = Mapping {
    name: "ISO/IEC 27001:2022, Annex A",
    date: "2026-12-26",
    articles: &[
        ("administrators archive_officers", "5.3"),
        ("access_review", "5.18"),
        ("incidents", "5.26"),
        ("incident_reports", "5.5"),
        ("continuity_plan", "5.30"),
        ("holds journal archive supervision", "5.33"),
        ("training", "6.3"),
        ("erasures", "8.10"),
        ("restores", "8.13"),
        ("availability drills site_drills outage_rehearsals", "8.14"),
        ("audit_log security_log forwarding", "8.15"),
        ("upgrades", "8.32"),
    ],
};
