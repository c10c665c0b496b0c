import { CRON_SCHEDULE, isCronSchedule } from "../config/cron";
import { NO_RESTART, type Settings } from "../config/setting";
import { orOff } from "../config/spelling/scalars";
import { schedule } from "../config/spelling/schedule";

export const DEFRAGMENTATION = {
    defragmentation: {
        kind: "text",
        plain: "decides whether the CronJob is created",
        check: (value) => value === "off" || isCronSchedule(value),
        spelling: orOff(schedule),
        allowed: `${CRON_SCHEDULE}; or off`,
        default: "off",
        description: "Cron schedule in UTC, such as `47 * * * *`, for defragmenting the members that need it, or `off`",
        change: NO_RESTART,
    },
} satisfies Partial<Settings>;
