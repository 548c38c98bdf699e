/** What a board's own screen says above the login: who it is, how it is, what to do. Pure; `\` would speak to the login program. */
import { printable } from '#core/terminal/table.ts';

/** What the lines are made from. */
export interface ScreenFacts {
  readonly name: string;
  /** Empty where the machine has no identity yet. */
  readonly fingerprint: string;
  /** Name of the mesh it belongs to. */
  readonly mesh: string | null;
  /** What stands between it and its mesh. */
  readonly reason: string | null;
  readonly addresses: readonly string[];
  /** What is wrong with the machine itself: its clock, its power, its card. */
  readonly conditions: readonly string[];
  /** Somebody looks for this very machine. */
  readonly isSought: boolean;
}

/** The text of the screen. */
export function screenText({ name, fingerprint, mesh, reason, addresses, conditions, isSought }: ScreenFacts): string {
  const where = addresses.length === 0 ? 'no network address: check the cable or the Wi-Fi settings' : addresses.join(', ');
  const lines = [
    ...(isSought ? ['*** HERE I AM ***', ''] : []),
    `roboNet  ${name}  ${fingerprint}`.trimEnd(),
    mesh === null ? `PENDING  ${reason ?? 'belongs to no mesh'}` : `member of ${mesh}`,
    `network  ${where}`,
    ...conditions.map((text) => `note     ${text}`),
    ...(mesh === null && fingerprint !== ''
      ? [`on a member, compare the phrase above with \`robonet requests\`, then run: robonet approve ${fingerprint}`]
      : []),
  ];
  return `\n${lines.map((line) => printable(line).replaceAll('\\', '/')).join('\n')}\n\n`;
}

/** An address that a machine gave itself because the network gave none. */
export function isSelfGiven(address: string): boolean {
  return address.startsWith('169.254.');
}
