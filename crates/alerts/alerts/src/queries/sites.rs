//! Queries about sites.

use alphorn_alert_tables::SiteLink;
use alphorn_store::sql::from_json;
use alphorn_store::{Reader, Result};

#[easy_ext::ext(SiteQueries)]
pub(crate) impl Reader<'_> {
    /// Returns the other sites in the audience of an alert.
    fn site_links(&self, alert: &str) -> Result<Vec<SiteLink>> {
        self.all("SELECT link FROM alert_sites WHERE alert = ?1 ORDER BY site", [alert], |row| {
            from_json(row, 0)
        })
    }

    /// Returns one of them, if something may still have to be exchanged with it.
    fn active_site_link(&self, alert: &str, site: &str) -> Result<Option<SiteLink>> {
        self.one(
            "SELECT link FROM alert_sites WHERE alert = ?1 AND site = ?2 AND active = 1",
            (alert, site),
            |row| from_json(row, 0),
        )
    }

    /// Returns at most `limit` pairs of an alert and a site between which something may still have to be exchanged, those of
    /// the newest alert first.
    fn active_site_links(&self, limit: usize) -> Result<Vec<(String, String)>> {
        let sql = "SELECT s.alert, s.site FROM alert_sites s INDEXED BY alert_sites_active CROSS JOIN alerts a \
                   ON a.id = s.alert WHERE s.active = 1 ORDER BY a.open DESC, a.pos DESC LIMIT ?1";
        self.all(sql, [limit], |row| Ok((row.get(0)?, row.get(1)?)))
    }
}
