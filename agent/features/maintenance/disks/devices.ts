/** Reads the output of shell/list.sh. */
import { hash } from 'node:crypto';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { Device } from './public/schemas.ts';

type Fields = Readonly<Record<string, string>>;

export function parseDevices(text: string): readonly Device[] {
  const lines = text.split('\n').map(fieldsOf);
  const disks = lines.filter(({ DISK, NAME, SIZE }) => DISK === NAME && Number(SIZE) > 0);
  return disks.map(({ NAME: device = '', SIZE, MODEL = '' }) => {
    const own = lines.filter(({ DISK }) => DISK === device);
    const withContents = own.filter(({ NAME, ID_FS_TYPE }) => NAME !== device || ID_FS_TYPE !== undefined);
    return {
      device,
      id: hash('sha256', JSON.stringify(own.map(({ MOUNTPOINT: _changes, ...rest }) => rest))).slice(0, 8),
      name: `${MODEL.trim() || 'without a name'} (${formatBytes(Number(SIZE))})`,
      bytes: Number(SIZE),
      contents: withContents.map((fields) => ({
        device: fields['NAME'] ?? '',
        bytes: Number(fields['SIZE']),
        type: fields['ID_FS_TYPE'] ?? null,
        uuid: fields['ID_FS_UUID'] ?? null,
        label: fields['ID_FS_LABEL_ENC'] ?? null,
        mountedAt: fields['MOUNTPOINT'] || null,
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
