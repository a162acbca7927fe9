/** The headings of the template. The import recognises them. */
import type { TranslationKey } from "../../../i18n/i18n.ts";
import type { ColumnField } from "../../../model/admin/import/columns.ts";

export const COLUMN_LABELS: Record<Exclude<ColumnField, "name">, TranslationKey> = {
    firstName: "adminImport.firstName",
    lastName: "adminImport.lastName",
    username: "adminPeople.userName",
    department: "adminImport.department",
    role: "adminImport.role",
    site: "adminImport.site",
    phone: "adminPeople.phone",
    email: "adminPeople.mail",
    rooms: "adminPeople.rooms",
};
