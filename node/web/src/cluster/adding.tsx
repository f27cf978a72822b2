// The steps that add nodes.

export function AddingNodes() {
  return (
    <>
      <p>With three nodes on three machines, trading continues when one of them fails.</p>
      <p>
        Stop this node, run <code>hedgehog cluster init</code> on its machine, and start it again. If you have done that
        before, run <code>hedgehog cluster invite</code> instead. Both print a command with a token.
      </p>
      <p>
        Install Hedgehog on each new machine. Run that command there, and then <code>hedgehog setup</code>. With the
        Debian package, all these commands need sudo.
      </p>
      <p class="soft">
        If you want real money, switch to it first: in a cluster, setup cannot change the account. See "Three servers"
        in the manual for all steps.
      </p>
    </>
  );
}
