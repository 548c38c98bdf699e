/** The files of a release that a network boot needs, beside the PC image. */
export const BOOT_LOADERS = ['shimx64.efi', 'grubx64.efi', 'undionly.kpxe'] as const;
export const NETBOOT_FILES = [...BOOT_LOADERS, 'vmlinuz', 'initrd.img'] as const;
export type NetbootFile = (typeof NETBOOT_FILES)[number];

export const releasedName = (file: NetbootFile): string => `netboot-${file}`;
