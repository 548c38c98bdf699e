/** Makes the changelog of a Debian package from CHANGELOG.md. */

export const MAINTAINER = 'The roboNet authors <robonet@localhost>';

export interface Release {
  readonly version: string;
  readonly date: Date;
  /** The line under the release's heading. */
  readonly summary: string;
}

/** A heading such as `## 1.2.0 (2027-03-01)` with the summary under it. An unreleased version has no date. */
const RELEASE = /^## (\S+) \((\d{4}-\d\d-\d\d)\)\n\n([^#\n].*)/gm;

/** Returns the releases in CHANGELOG.md, newest first. Throws unless the newest is `version`. */
export function releasesUpTo(markdown: string, version: string): readonly [Release, ...Release[]] {
  const [newest, ...older] = Array.from(markdown.matchAll(RELEASE), ([, released = '', day = '', summary = '']) => ({
    version: released,
    date: new Date(day),
    summary,
  }));
  if (newest?.version !== version)
    throw new Error(
      `package.json has version ${version}, but the newest release in CHANGELOG.md is ${newest?.version ?? 'missing'}. Add the heading "## ${version} (YYYY-MM-DD)" with a summary under it`,
    );
  return [newest, ...older];
}

/** Converts a version to Debian's form, with a tilde, so that `0.2.0~rc.1` sorts before `0.2.0`. */
export function debianVersion(version: string): string {
  return version.replace('-', '~');
}

/** Formats the releases as deb-changelog(5) describes. */
export function debianChangelog(packageName: string, releases: readonly Release[]): string {
  const entries = releases.map(({ version, date, summary }) => {
    const heading = `${packageName} (${debianVersion(version)}) stable; urgency=medium`;
    const trailer = ` -- ${MAINTAINER}  ${date.toUTCString().replace('GMT', '+0000')}`;
    const lines = summary.match(/\S.{0,75}(?= |$)|\S+/g) ?? [];
    return `${heading}\n\n  * ${lines.join('\n    ')}\n\n${trailer}\n`;
  });
  return entries.join('\n');
}
