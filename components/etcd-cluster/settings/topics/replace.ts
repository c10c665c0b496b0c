import { period } from "../values/durations";
import { NO_RESTART, type Settings } from "../values/setting";
import { orOff } from "../values/scalar-spelling";

const DELAY = period("1m", "7d", "15m");

export const REPLACEMENT = {
    replaceLostMemberAfter: {
        kind: "text",
        plain: "decides whether the CronJob is created",
        check: (value) => value === "off" || DELAY.check(value),
        spelling: orOff(DELAY.spelling),
        allowed: `${DELAY.allowed}; or off`,
        default: "off",
        description:
            "How long a member's node must be gone before that member gets a new volume, such as `15m`, or `off`",
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
