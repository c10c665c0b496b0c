/** Spellings of a cron schedule. */
import { rewritten } from "./scalar-spelling";

/** Also rewrites Sunday as 7, which crontab accepts and Kubernetes does not. */
export const schedule = rewritten((given) => {
    const fields = given.split(/[ \t]+/);
    if (given.startsWith("@")) {
        return fields.join(" ").toLowerCase();
    }
    return fields.map((field, index) => (index === 4 ? withSundayAsZero(field) : field)).join(" ");
});

const withSundayAsZero = (field: string): string =>
    field
        .split(",")
        .map((part) => part.replace(/^7$/, "0").replace(/^([0-6])-7$/, "$1-6,0"))
        .join(",");
