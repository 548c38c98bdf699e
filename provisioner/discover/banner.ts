/** Guesses the operating system from an SSH server's banner (RFC 4253 §4.2). */

const debianNames = new Map([
  ['13', 'trixie'],
  ['12', 'bookworm'],
  ['11', 'bullseye'],
  ['10', 'buster'],
  ['9', 'stretch'],
]);

/** Returns the operating system that an SSH banner names, or null if it names none. */
export function osOfBanner(banner: string): string | null {
  const release = /deb(\d+)u/.exec(banner)?.[1];
  const named = (system: string): string =>
    release === undefined
      ? system
      : `${system} ${release}${debianNames.has(release) ? ` (${debianNames.get(release) ?? ''})` : ''}`;
  if (/Raspbian/i.test(banner)) return named('Raspbian');
  if (/Debian/i.test(banner)) return named('Debian');
  if (/Ubuntu/i.test(banner)) return 'Ubuntu';
  if (/FreeBSD/i.test(banner)) return 'FreeBSD';
  if (/OpenSSH_for_Windows/i.test(banner)) return 'Windows';
  if (/dropbear/i.test(banner)) return 'embedded Linux (dropbear)';
  if (/ROSSSH/i.test(banner)) return 'RouterOS';
  return null;
}

/**
 * Returns the SSH banner line in the received text, or null if there is none. A banner is one line of printable ASCII.
 */
export function bannerIn(text: string): string | null {
  return /^(SSH-(?:2\.0|1\.99)-[\x20-\x7e]{1,240})\r?\n/m.exec(text)?.[1]?.trimEnd() ?? null;
}
