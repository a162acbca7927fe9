/** A labelled field for several lines. */
import { useId } from "react";

export function TextArea(props: {
    label: string;
    value: string;
    optional?: boolean;
    /** The caller checks the length, so that pasted text is not cut off. */
    unlimited?: boolean;
    onChange: (text: string) => void;
}) {
    const id = useId();
    return (
        <div className="field">
            <label htmlFor={id}>{props.label}</label>
            <textarea
                id={id}
                className="in"
                rows={4}
                required={!props.optional}
                maxLength={props.unlimited ? undefined : 2_000}
                value={props.value}
                onChange={(event) => props.onChange(event.target.value)}
            />
        </div>
    );
}
