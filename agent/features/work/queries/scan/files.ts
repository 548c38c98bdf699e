/** Start-up entries, system settings and programs, compared with the digests that their packages record. Pure. */
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import type { Evidence } from './evidence.ts';
import type { Finding } from './finding.ts';

/** Programs that run or copy whatever their caller says. */
export const GENERAL_PURPOSE =
  /\/(?:(?:ba|da|z)?sh|busybox|python|perl|ruby|php|node|nc|ncat|netcat|socat|find|env|vim?|cp)(?:[\d.][\w.]*)?$/;
const OWN_UNIT = /^\/etc\/systemd\/system\/(?:[\w.-]+\.wants\/)?robonet(?:-colonize)?\.service(?: |$)/;
const DIGEST = /\b[0-9a-f]{32}\b/;

interface File {
  readonly what: string;
  readonly digest: string;
  readonly isPackaged: boolean;
}

/**
 * Returns the key under which a file is matched with its package's record: its digest and base name. The folder is left
 * out, because a file may be reached through a link, as `/bin/ls` is.
 */
const keyOf = (digest: string, path: string): string => `${digest} ${path.replace(/.*\//, '')}`;

export function fileFindings(evidence: Evidence): readonly Finding[] {
  const records = evidence('packaged').map((line) => ({
    digest: DIGEST.exec(line)?.[0] ?? '',
    path: line
      .replace(DIGEST, '')
      .replace(/ obsolete$/, '')
      .trim(),
  }));
  const packaged = new Set(records.map(({ digest, path }) => keyOf(digest, path)));
  // Profiles and some settings are copies of a packaged template.
  const templates = new Set(
    records.filter(({ path }) => /^\/?(?:etc\/skel|usr\/share)\//.test(path)).map(({ digest }) => digest),
  );
  const filesOf = (section: Parameters<Evidence>[0]): readonly File[] =>
    evidence(section)
      .toSorted()
      .map((line) => {
        const digest = line.slice(0, 32);
        const what = `/${line.slice(34)}`;
        return { what, digest, isPackaged: packaged.has(keyOf(digest, what)) || templates.has(digest) };
      });
  const suspicious = new Set(evidence('suspicious').map((path) => `/${path}`));
  const foreign = records.length === 0 ? undefined : 'no installed package has this file with this content';
  return [
    ...filesOf('startup').map((file) => {
      const isLocal = OWN_UNIT.test(file.what) || /\/\.\w+$/.test(file.what);
      return suspicious.has(file.what)
        ? unlessPackaged(file, {
            finding: 'start-up entry',
            risk: 'high',
            warning: 'it runs downloaded or temporary code, or opens a shell to the network',
          })
        : unlessPackaged(file, {
            finding: 'start-up entry',
            risk: OWN_UNIT.test(file.what) ? 'low' : 'medium',
            isLocal,
          });
    }),
    ...filesOf('setting').map((file) =>
      unlessPackaged(file, {
        finding: 'system setting',
        risk: /^\/etc\/(?:ssh|pam)/.test(file.what) ? 'high' : 'medium',
        isLocal: true,
      }),
    ),
    ...filesOf('program').map((file) =>
      unlessPackaged(file, { finding: 'system program', risk: 'high', isLocal: true, warning: foreign }),
    ),
    ...filesOf('setuid').map(({ what, isPackaged }): Finding => {
      if (GENERAL_PURPOSE.test(what))
        return { finding: 'setuid file', what, risk: 'high', warning: "it gives anyone its owner's rights" };
      return isPackaged
        ? { finding: 'setuid file', what, risk: 'medium' }
        : { finding: 'setuid file', what, risk: 'high', warning: foreign };
    }),
    ...writableFiles(evidence),
    ...evidence('link')
      .filter((link) => !OWN_UNIT.test(`/${link}`))
      .map((link): Finding => ({ finding: 'start-up entry', what: `/${link}`, risk: 'low', isLocal: true })),
    ...evidence('preload').map((library): Finding => ({
      finding: 'preloaded library',
      what: library,
      risk: 'high',
      // Raspberry Pi OS preloads its own memory functions.
      warning: /^\/usr\/lib\/arm-linux-gnueabihf\/libarmmem\S*$/.test(library)
        ? undefined
        : '/etc/ld.so.preload loads it into every program',
    })),
  ];
}

/**
 * Returns the finding for a file, or a finding without risk if the file is unchanged from its package. A package
 * upgrade therefore reports nothing.
 */
function unlessPackaged({ what, digest, isPackaged }: File, finding: Omit<Finding, 'what'>): Finding {
  return isPackaged ? { finding: finding.finding, what, risk: 'none', isLocal: true } : { ...finding, what, digest };
}

function writableFiles(evidence: Evidence): readonly Finding[] {
  const finding = 'file that all may change';
  const { system = [], other = [] } = Object.groupBy(evidence('writable').toSorted(), (path) =>
    /^(?:etc|usr|s?bin|root)\/|\/\.ssh\//.test(path) ? 'system' : 'other',
  );
  return [
    ...system.map((path): Finding => ({ finding, what: `/${path}`, risk: 'high', warning: 'the system relies on it' })),
    ...other.map((path): Finding => ({ finding, what: `/${path}`, risk: 'low' })),
  ].slice(0, LIMITS.filesMax);
}
