import { execa } from 'execa';

/** Resolves to the files that `npm pack` would include. */
export async function packedFiles(): Promise<string[]> {
  const { stdout } = await execa('npm', [
    'pack',
    '--dry-run',
    '--json',
    '--ignore-scripts',
    '--foreground-scripts=false',
  ]);
  return Object.values<{ files: { path: string }[] }>(JSON.parse(stdout)).flatMap(({ files }) =>
    files.map(({ path }) => path),
  );
}
