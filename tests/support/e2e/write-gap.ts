// The longest time without an acknowledged write, as a client that balances over several URLs sees it.
import { asRoot } from "../../chaos/faults/logins";
import { Session } from "../../chaos/faults/session";
import { Gap } from "../shell/client";

/**
 * Starts a write every 50 ms, round-robin over the URLs, without waiting for earlier writes. Returns a function that
 * stops writing and returns the longest gap in seconds.
 */
export function watchGap(urls: string[], password: string): () => number {
    // A member forgets its tokens when it restarts. With a session per URL, a login delays no writes to the others.
    const sessions = urls.map((url) => new Session(() => url, asRoot([password]), 2000));
    const write = (session: Session) => session.ready().then(() => session.put("gap", "x"));
    const gap = new Gap();
    let turn = 0;
    const timer = setInterval(() => {
        write(sessions[turn++ % sessions.length]!).then(
            () => gap.mark(),
            () => {},
        );
    }, 50);
    return () => {
        clearInterval(timer);
        gap.mark();
        return gap.longest / 1000;
    };
}
