import { CRON_SCHEDULE, isCronSchedule } from "../values/cron";
import { NO_RESTART, type Settings } from "../values/setting";
import { orOff } from "../values/scalar-spelling";
import { schedule } from "../values/schedule-spelling";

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
