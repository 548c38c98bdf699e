/** What systemd-networkd and NetworkManager have in common. */
import type { NetworkState } from '../model/schemas.ts';
import type { Setting } from '../model/settings.ts';

/** The parts that shell/survey.sh prints, by name. They hold passwords. */
export type Survey = ReadonlyMap<string, string>;

/** What shell/trial.sh does for one setting. */
export interface Edit {
  /** By path. Null removes the file. */
  readonly files: Readonly<Record<string, string | null>>;
  readonly program: 'networkd' | 'wpa_supplicant' | 'NetworkManager';
  readonly link: string;
  /** The UUID of the NetworkManager profile to activate, and of the one that is active. */
  readonly profile?: string | undefined;
  readonly oldProfile?: string | undefined;
}

export interface Backend {
  readonly manager: NonNullable<NetworkState['manager']>;
  readonly links: readonly { readonly name: string; readonly isWireless: boolean; readonly profile?: string }[];
  readonly wifi: NetworkState['wifi'];
  edit(setting: Setting): Edit;
}

/** The parts named `KIND SUBJECT`. */
export function partsOf(survey: Survey, kind: string): readonly (readonly [subject: string, text: string])[] {
  return [...survey].flatMap(([name, text]) =>
    name.startsWith(`${kind} `) ? [[name.slice(kind.length + 1), text]] : [],
  );
}

/** Of the first line `KEY=VALUE`. */
export function valueOf(text: string, key: string): string | undefined {
  return new RegExp(`^[ \\t]*${key}[ \\t]*=[ \\t]*(.*)$`, 'm').exec(text)?.[1];
}

export function withoutKeys(text: string, keys: string): string {
  return text.replace(new RegExp(`^[ \\t]*(?:${keys})[ \\t]*=.*\\n?`, 'gm'), '');
}

/** Each begins with its `[heading]`, and ends with a line break. */
export function sectionsOf(text: string): readonly string[] {
  const pieces = text.split(/^[ \t]*(?=\[)/m).filter((piece) => piece.startsWith('['));
  return pieces.map((piece) => piece.replace(/\n*$/, '\n'));
}

export const linesOf = (...lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
