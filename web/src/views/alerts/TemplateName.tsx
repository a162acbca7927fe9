/** The title of the template with this id. */
import { useTemplates } from "../data/alertQueries.ts";
import { Blanks } from "../parts/Blanks.tsx";

/** Of a template that was deleted, or that the user may not see, only the id is known. */
export function TemplateName({ id }: { id: string }) {
    const title = useTemplates().value?.templates.find((one) => one.id === id)?.plan.title;
    return <bdi>{title ? <Blanks of={title} /> : id}</bdi>;
}
