/** Reads the output of shell/list.sh. */
import { hash } from 'node:crypto';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { Device } from './public/schemas.ts';

type Fields = Readonly<Record<string, string>>;

export function parseDevices(text: string): readonly Device[] {
  const lines = text.split(/(?<=\n)/);
  const disks = lines.map(fieldsOf).filter(({ DISK, NAME, SIZE }) => DISK === NAME && Number(SIZE) > 0);
  return disks.map(({ NAME: device = '', SIZE, MODEL = '' }) => {
    const own = lines.filter((line) => fieldsOf(line)['DISK'] === device);
    // A partition table that the kernel cannot read, as in another enclosure, may still have data behind it.
    const signature = own.length === 1 ? /ID_(?:FS|PART_TABLE)_/ : /ID_FS_/;
    const withContents = own.filter((line) => fieldsOf(line)['NAME'] !== device || signature.test(line));
    return {
      device,
      // shell/format.sh computes the same ID.
      id: hash('sha256', own.join('')).slice(0, 8),
      name: `${MODEL.trim() || 'without a name'} (${formatBytes(Number(SIZE))})`,
      bytes: Number(SIZE),
      contents: withContents.map(fieldsOf).map((fields) => ({
        device: fields['NAME'] ?? '',
        bytes: Number(fields['SIZE']),
        type: fields['ID_FS_TYPE'] ?? null,
        uuid: fields['ID_FS_UUID'] ?? null,
        label: fields['ID_FS_LABEL_ENC'] ?? null,
        mountedAt: fields['MOUNTPOINT'] || null,
        ...(fields['SPARE'] === '1' && { isSpare: true }),
      })),
    };
  });
}

function fieldsOf(line: string): Fields {
  const pairs = line.matchAll(/(\w+)="([^"]*)"/g).map(([, name = '', value = '']) => [name, unescaped(value)] as const);
  return Object.fromEntries(pairs);
}

function unescaped(value: string): string {
  const decode = (bytes: string): string => Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString();
  return printable(value.replace(/(?:\\x[0-9a-f]{2})+/g, decode));
}
