/** The drills with their texts, for the administration and for people with alert roles. */
import { language } from "../../i18n/i18n.ts";
import { lazy } from "../lazy.tsx";

export const LazyDrills = lazy(() => language.loadNamespace("drills").then(() => import("../drills/Drills.tsx")));
