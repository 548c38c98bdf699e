/**
 * Reads and writes settings in local storage. A browser that blocks the site's data throws on every use; the values are
 * then kept in memory until a reload.
 */
const unsaved = new Map<string, string>();

export function readSetting(name: string): string {
  try {
    return unsaved.get(name) ?? localStorage.getItem(name) ?? '';
  } catch {
    return '';
  }
}

export function writeSetting(name: string, value: string): void {
  try {
    localStorage.setItem(name, value);
    unsaved.delete(name);
  } catch {
    unsaved.set(name, value);
  }
}
