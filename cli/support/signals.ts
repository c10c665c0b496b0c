/** The signals with which a terminal or a pipeline stops the command. */
export const STOP_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
