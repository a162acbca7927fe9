/** Views that are loaded on demand, and again after a failure. */
import { use, type ComponentProps, type ComponentType } from "react";
import { loadWithRetry } from "../model/loadWithRetry.ts";

/** Resets the views that could not be loaded. */
const failedViews = new Set<() => void>();

/**
 * Like React's `lazy`, which never tries again after a failure. After `preload` the view does not suspend: React would
 * keep the fallback for 300 ms.
 */
// biome-ignore lint/suspicious/noExplicitAny: components accept any props
export function lazy<T extends ComponentType<any>>(
    load: () => Promise<{ default: T }>,
): ComponentType<ComponentProps<T>> & { preload(): Promise<unknown> } {
    let preloaded: { default: T } | null = null;
    let coming: Promise<{ default: T }> | null = null;
    const view = (): Promise<{ default: T }> => {
        if (coming) return coming;
        coming = loadWithRetry(load);
        coming.catch(() => failedViews.add(() => (coming = null)));
        return coming;
    };
    // biome-ignore lint/correctness/noComponentHookFactories: `lazy` is called once for each view, outside of components
    function Fetched(props: ComponentProps<T>) {
        const { default: View } = preloaded && !coming ? preloaded : use(view());
        return <View {...props} />;
    }
    return Object.assign(Fetched, { preload: async () => (preloaded = await loadWithRetry(load)) });
}

export function retryFailedViews(): void {
    for (const forget of failedViews) forget();
    failedViews.clear();
}
