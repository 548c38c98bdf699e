/** The logging interface. Pure code does not log. */

/** The log levels, most urgent first. */
export const logLevels = ['error', 'warning', 'notice', 'info', 'debug'] as const;

export type LogLevel = (typeof logLevels)[number];

/** The structured fields of a log message. They must never hold a secret. */
export type LogData = Readonly<Record<string, string | number | boolean | null>>;

/** Logs one message: lower case, subject first. */
export type Log = (level: LogLevel, text: string, data?: LogData) => void;

/** Priority of syslog(3) and the journal: 3 error … 7 debug. */
export function syslogPriority(level: LogLevel): number {
  return logLevels.indexOf(level) + 3;
}

/** Whether a record of `level` is wanted at `threshold`. */
export function isLogged(level: LogLevel, threshold: LogLevel): boolean {
  return logLevels.indexOf(level) <= logLevels.indexOf(threshold);
}
