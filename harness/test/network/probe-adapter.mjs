// Runs probe-member.sh. The results are in the members' logs, and the view is a constant.
// network-probe.testkit.ts passes the script's text, and the files that an image assembled from `sh` needs.
export const probeAdapter = ({ script, files, seconds, blockBytes }) => ({
  name: 'probe',
  program: 'sh',
  bounds: () => ({ convergenceMs: 3000 }),
  command: ({ place, others }) => ({
    args: ['member.sh', ...files],
    files: { 'member.sh': script },
    environment: {
      PEERS: place === 0 ? others.map(({ address }) => address).join(' ') : '',
      DURATION: `${seconds}`,
      BLOCK: `${blockBytes}`,
      TMPDIR: '.',
    },
  }),
  connect: ({ name, others }) => ({
    view: async () => Object.fromEntries([{ name }, ...others].map((member) => [member.name, 'alive'])),
    close() {},
  }),
});
