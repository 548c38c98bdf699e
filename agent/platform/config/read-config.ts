/** Reads config.yaml; every error names the file, line and column, and all of a file's are in one fault. */
import { type Settings, settingsSchema } from '#agent/platform/config/settings.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { readSettings } from '#core/node/user-files/read-settings.ts';

/**
 * Parses the text of config.yaml, and adds the keys that it sets to `explicit`. Throws one fault that lists every
 * problem. `path` is used only in messages.
 */
export function parseConfig(text: string, path: string, explicit: string[] = []): Settings {
  const prepare = (plain: unknown): unknown => {
    explicit.push(...Object.keys(plain ?? {}));
    return plain;
  };
  const reading = readSettings(text, settingsSchema, { prepare });
  if (reading.kind === 'settings') return reading.settings;
  throw new Fault(ERROR_CODE.invalidConfiguration, formatProblems(path, reading.problems));
}
