/** BuildKit keeps its cache mounts in the engine, where no overlay reaches. */
import { join } from 'node:path';
import { editInCheckout } from '../checkout.ts';
import type { Sources } from '../sources.ts';

export async function separateCacheMounts({ trees, names }: Sources, id: string): Promise<void> {
  for (const name of names.filter((each) => /(docker|container)file/i.test(each)))
    await editInCheckout(join(trees.old, name), (text) => withOwnCacheMounts(text, `hearsay-${id.slice(0, 12)}-`));
}

/** A cache mount's id defaults to its target (Dockerfile reference, RUN --mount=type=cache). */
export function withOwnCacheMounts(dockerfile: string, prefix: string): string {
  return dockerfile.replace(/--mount=(?:\\\r?\n|"[^"\n]*"|\S)+/g, (mount) => {
    if (!/\btype=["']?cache\b/i.test(mount)) return mount;
    if (/\bid=/i.test(mount)) return mount.replace(/\bid=/i, `id=${prefix}`);
    const target = /\b(?:target|dst|destination)=["']?([^\s,"'\\]*)/i.exec(mount)?.[1];
    return mount.replace(/\btype=/i, () => `id=${prefix}${target},type=`);
  });
}
