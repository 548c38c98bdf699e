/** What systemd-networkd and NetworkManager have in common. */
import type { NetworkState } from '../model/schemas.ts';
import type { Setting } from '../model/settings.ts';

/** The parts of the output of shell/survey.sh, by name. They contain passwords. */
export type Survey = ReadonlyMap<string, string>;

/** The file changes that shell/trial.sh makes for one setting, and the program and interface that they affect. */
export interface Edit {
  /** The new text of each file, by path. Null removes the file. */
  readonly files: Readonly<Record<string, string | null>>;
  readonly program: 'networkd' | 'wpa_supplicant' | 'NetworkManager';
  readonly link: string;
  /** The UUID of the NetworkManager profile to activate. `oldProfile` is that of the active profile. */
  readonly profile?: string | undefined;
  readonly oldProfile?: string | undefined;
}

export interface Backend {
  readonly manager: NonNullable<NetworkState['manager']>;
  readonly links: readonly { readonly name: string; readonly isWireless: boolean; readonly profile?: string }[];
  readonly wifi: NetworkState['wifi'];
  edit(setting: Setting): Edit;
}

/** Returns the subject and text of each part of the survey that is named `KIND SUBJECT`. */
export function partsOf(survey: Survey, kind: string): readonly (readonly [subject: string, text: string])[] {
  return [...survey].flatMap(([name, text]) =>
    name.startsWith(`${kind} `) ? [[name.slice(kind.length + 1), text]] : [],
  );
}

/** Returns the value of the first line `KEY=VALUE`. `key` is a regular expression. */
export function valueOf(text: string, key: string): string | undefined {
  return new RegExp(`^[ \\t]*${key}[ \\t]*=[ \\t]*(.*)$`, 'm').exec(text)?.[1];
}

export function withoutKeys(text: string, keys: string): string {
  return text.replace(new RegExp(`^[ \\t]*(?:${keys})[ \\t]*=.*\\n?`, 'gm'), '');
}

/** Splits an INI file into its sections. Each begins with its `[heading]`, and ends with a line break. */
export function sectionsOf(text: string): readonly string[] {
  const pieces = text.split(/^[ \t]*(?=\[)/m).filter((piece) => piece.startsWith('['));
  return pieces.map((piece) => piece.replace(/\n*$/, '\n'));
}

export const linesOf = (...lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
