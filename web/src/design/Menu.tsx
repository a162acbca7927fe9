import { Menu as Base } from "@base-ui/react/menu";
import { Check } from "lucide-react";
import { useState, type ReactElement, type ReactNode } from "react";
import { useCloseOnBack } from "./closeOnBack.ts";

export interface MenuItem {
    label: string;
    icon?: ReactNode;
    danger?: boolean;
    disabled?: boolean;
    /** Set for items that can be switched on and off. */
    checked?: boolean;
    onSelect: () => void;
}

interface MenuProps {
    trigger: ReactElement<Record<string, unknown>>;
    items: (MenuItem | "line")[];
    /** Above the items, for example who is signed in. */
    header?: ReactNode;
    align?: "start" | "end";
    /** For a menu above a view that is always dark. */
    theme?: "dark";
}

export function Menu({ trigger, items, header, align = "end", theme }: MenuProps) {
    const [open, setOpen] = useState(false);
    useCloseOnBack(open, () => setOpen(false));
    return (
        <Base.Root open={open} onOpenChange={setOpen}>
            <Base.Trigger render={trigger} />
            <Base.Portal>
                <Base.Positioner sideOffset={6} align={align} className="menu-place">
                    <Base.Popup className="menu" data-theme={theme}>
                        {header && <div className="menu-header">{header}</div>}
                        {items.map((item, index) =>
                            item === "line" ? (
                                <Base.Separator key={index} className="menu-line" />
                            ) : item.checked !== undefined ? (
                                <Base.CheckboxItem
                                    key={index}
                                    className="menu-item"
                                    checked={item.checked}
                                    disabled={item.disabled}
                                    closeOnClick
                                    onCheckedChange={item.onSelect}
                                >
                                    {item.icon}
                                    <span className="grow">{item.label}</span>
                                    {item.checked && <Check className="i s" aria-hidden="true" />}
                                </Base.CheckboxItem>
                            ) : (
                                <Base.Item
                                    key={index}
                                    className={item.danger ? "menu-item critical ct" : "menu-item"}
                                    disabled={item.disabled}
                                    onClick={item.onSelect}
                                >
                                    {item.icon}
                                    {item.label}
                                </Base.Item>
                            ),
                        )}
                    </Base.Popup>
                </Base.Positioner>
            </Base.Portal>
        </Base.Root>
    );
}
