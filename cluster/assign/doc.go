// Package assign plans which cluster member owns which symbol.
//
// Plan is a pure function of the members, the symbols and the current owners. Its
// result does not depend on the order of its arguments. The leader's controller calls
// it and carries out the moves.
//
// A member's share of the load is proportional to its weight. For symbols of weight 1,
// Plan guarantees:
//
//   - Every symbol has exactly one owner, as long as there is a member.
//   - Every member has its share, rounded down or up.
//   - Removing a member moves only its own symbols. Adding one moves at most its share,
//     rounded down. If the weights of members differ, rounding may move one more symbol
//     for each member.
//   - If members have equal weights, one that returns takes only symbols that it has lost,
//     unless others have moved meanwhile. So the result of PlanMove outlasts its restart.
//   - A symbol that is pinned to a member runs there. A member with more pinned symbols
//     than its share gets no others.
//   - A symbol that has to move, and for which several members have room, goes to the
//     zone with the least load for its weight. Zones alone never cause a move.
//
// Heavier symbols cannot always be divided evenly. Plan then comes as close to the
// shares as single moves can.
//
// Among members with room, a symbol goes to the one with the highest rendezvous score,
// a hash of both names. The symbols of a lost member therefore spread over all others.
package assign
