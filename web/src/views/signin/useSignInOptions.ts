/** The ways to sign in. Null until the server has answered. */
import { useEffect, useState } from "react";
import { fetchSignInOptions, type SignInOptions } from "../../client/session/signInOptions.ts";

export function useSignInOptions(accessToken?: string | null): SignInOptions | null {
    const [options, setOptions] = useState<SignInOptions | null>(null);
    useEffect(() => {
        void fetchSignInOptions(accessToken).then((found) => found && setOptions(found));
    }, [accessToken]);
    return options;
}
