/** The text above the login prompt: the board's name, its state and what to do. Pure. The login program treats `\` as an escape. */
import { printable } from '#core/terminal/table.ts';

export interface ScreenFacts {
  readonly name: string;
  /** The machine's fingerprint, or empty if it has no identity yet. */
  readonly fingerprint: string;
  /** The name of the machine's mesh, or null if it has not joined any. */
  readonly mesh: string | null;
  /** Why the machine has not joined its mesh, or null. */
  readonly reason: string | null;
  readonly awaitsSetup?: boolean;
  readonly addresses: readonly string[];
  /** Problems with the machine itself, such as its clock, power or card. */
  readonly conditions: readonly string[];
  /** Whether `robonet blink` is active. */
  readonly isSought: boolean;
}

export function screenText({
  name,
  fingerprint,
  mesh,
  reason,
  addresses,
  conditions,
  isSought,
  awaitsSetup,
}: ScreenFacts): string {
  const where =
    addresses.length === 0 ? 'no network address: check the cable or the Wi-Fi settings' : addresses.join(', ');
  const lines = [
    ...(isSought ? ['*** HERE I AM ***', ''] : []),
    `roboNet  ${name}  ${fingerprint}`.trimEnd(),
    mesh === null ? `PENDING  ${reason ?? 'belongs to no mesh'}` : `member of ${mesh}`,
    `network  ${where}`,
    ...conditions.map((text) => `note     ${text}`),
    ...(mesh === null && fingerprint !== '' && awaitsSetup !== true
      ? [`on a member, compare the phrase above with \`robonet requests\`, then run: robonet approve ${fingerprint}`]
      : []),
  ];
  return `\n${lines.map((line) => printable(line).replaceAll('\\', '/')).join('\n')}\n\n`;
}

/**
 * Returns the screen's text for the note on the SD card, with Windows line ends. Returns null for a node that is in its
 * mesh and has a network.
 */
export function noteText(facts: Omit<ScreenFacts, 'isSought'>): string | null {
  if (facts.mesh !== null && !facts.addresses.every(isSelfGiven)) return null;
  const state = screenText({ ...facts, conditions: [], isSought: false }).trimStart();
  const advice = 'This file is removed once the board is in its mesh.\n';
  return (state + advice).replaceAll('\n', '\r\n');
}

/** Whether this is a link-local address, assigned because DHCP failed. */
export function isSelfGiven(address: string): boolean {
  return address.startsWith('169.254.');
}
