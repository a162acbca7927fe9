/** The frame and the controls of the pages of approvals. */
import { X } from "lucide-react";
import type { ComponentProps } from "react";
import { IconButton } from "../../design/Button.tsx";
import { Page as Frame } from "../parts/Page.tsx";
import { FormDialog, PersonButton } from "../parts/controls.tsx";
import { useTranslation } from "../useTranslation.ts";
import { Signer, SigningObstacle } from "./parts.tsx";
import { useOwnKey } from "./useApprovals.ts";

export function Page(props: ComponentProps<typeof Frame>) {
    return <Frame back="approvals" {...props} />;
}

/** A dialog that signs, which only a verified device can do. */
export function SignDialog({ children, disabled, ...props }: ComponentProps<typeof FormDialog>) {
    const key = useOwnKey();
    return (
        <FormDialog {...props} disabled={disabled || !key}>
            {children}
            <SigningObstacle ownKey={key} />
        </FormDialog>
    );
}

export function PeopleField({
    add,
    people,
    withMe = true,
    onChange,
}: {
    add: string;
    people: string[];
    withMe?: boolean;
    onChange: (people: string[]) => void;
}) {
    const t = useTranslation();
    return (
        <div>
            <ul>
                {people.map((id) => (
                    <li key={id} className="row">
                        <Signer id={id} />
                        <IconButton
                            label={`${t("alerts.remove")} ${id}`}
                            onClick={() => onChange(people.filter((other) => other !== id))}
                        >
                            <X className="i" aria-hidden="true" />
                        </IconButton>
                    </li>
                ))}
            </ul>
            <PersonButton
                label={add}
                withMe={withMe}
                onChoose={({ user_id }) => onChange([...new Set([...people, user_id])])}
            />
        </div>
    );
}
