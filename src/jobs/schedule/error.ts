/** An invalid schedule. The message is for users. */
export class ScheduleError extends Error {}
