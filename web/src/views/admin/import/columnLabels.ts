/** What the columns are called. */
import type { TranslationKey } from "../../../i18n/i18n.ts";
import type { ColumnField } from "../../../model/admin/import/headings.ts";

export const COLUMN_LABELS: Record<ColumnField, TranslationKey> = {
    name: "adminImport.wholeName",
    surnameFirst: "adminImport.surnameFirst",
    firstName: "adminImport.firstName",
    lastName: "adminImport.lastName",
    username: "adminPeople.userName",
    principalName: "adminImport.principalName",
    employeeNumber: "adminImport.employeeNumber",
    department: "adminImport.department",
    role: "adminImport.role",
    site: "adminImport.site",
    mobile: "adminImport.mobile",
    privateMobile: "adminImport.privateMobile",
    phone: "adminPeople.phone",
    extension: "adminImport.extension",
    email: "adminPeople.mail",
    language: "adminImport.language",
    rooms: "adminPeople.rooms",
    status: "adminImport.status",
    disabled: "adminImport.disabled",
    leavingDate: "adminImport.leavingDate",
};

/** The import recognises their labels as headings. */
export const TEMPLATE_FIELDS: readonly ColumnField[] = [
    "firstName",
    "lastName",
    "username",
    "department",
    "role",
    "site",
    "mobile",
    "email",
    "rooms",
];
