/* What members sign when disks are lost or rolled back. README.md has the assumptions, and `check` runs it.
 *
 * Blocks form a tree: 1 is the genesis, and b has the children 2b and 2b + 1. The leader may give any member any
 * block. The honest members A to D are processes. The liar L needs none: it has signed every block, and answers
 * every question with "I have seen nothing". Sets of members and of blocks are bit masks. */

#define HONEST 4
#define LIAR 4
#define NOBODY 5
#define NOTHING 0
#define GENESIS 1
#define LAST_BLOCK ((2 << height) - 1)

#define me _pid
#define only(x) (1 << (x))
#define has(set, x) (((set) >> (x)) & 1)
#define count(set) (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3) + has(set, LIAR))
/* A block and its ancestors, and their number. */
#define history(b) (only(b) | only((b) / 2) | only((b) / 4) | only(GENESIS) | only(NOTHING))
#define length(b) (((b) >= 1) + ((b) >= 2) + ((b) >= 4) + ((b) >= 8))
#define conflict(a, b) (!has(history(a), b) && !has(history(b), a))

/* A block that records the change is the last one of epoch 0. */
#define change_in(b) (history(b) & changes)
#define epoch_of(b) (change_in((b) / 2) != 0)
#define members(epoch) ((epoch) -> new_members : old_members)
#define threshold(epoch) ((epoch) -> new_threshold : old_threshold)
#define others(epoch) (members(epoch) & ~only(me))
#define silent(epoch) (others(epoch) & ~answered & ~only(LIAR))
/* policy::is_safe_without: two quorums share this member and two more. */
#define safe_without_me(epoch) (!has(members(epoch), me) || 2 * threshold(epoch) - count(members(epoch)) >= 3)

/* `check` writes this file. It declares the fields of `Case` and the rules, which read_case() sets, and
 * reach(), which reports an event. They are no part of the state, so one program runs all cases. */
#include "case.h"

mtype = { Running, Checking, Stopped, Lost, Recovering };
typedef Observations { byte by[HONEST] = 1 };
typedef Witnesses { byte at[16] };

mtype mode[HONEST] = Running;
byte guard[HONEST] = GENESIS;
/* The length of the newest block that each witness saw each member sign: in memory, and in its files. */
Observations seen[HONEST], stored[HONEST];

/* What really happened. No node reads this. */
byte signers[16];
Witnesses received[HONEST];
int certified, changes;
byte copies_made, disks_lost;

/* The member whose recovery no receipt has ended yet, and the blocks whose certificate would do so. */
byte unconfirmed = NOBODY;
int confirming;
bit receipt_epoch;

bool started;
hidden int i, group;

/* Sends a cosignature, and checks the properties. */
inline publish(b) {
  printf("%c signs block %d\n", 'A' + me, b);
  signers[b] = signers[b] | only(me);
  group = (signers[b] | only(LIAR)) & members(epoch_of(b));
  if
  :: count(group) >= threshold(epoch_of(b)) && !has(certified, b) ->
     printf("block %d is certified\n", b);
     certified = certified | only(b);
     reach(certificate, true);
     reach(new_epoch, epoch_of(b));
     if
     :: has(confirming, b) -> reach(confirmation, true); unconfirmed = NOBODY; confirming = 0;
        receipt_epoch = receipt_epoch || epoch_of(b)
     :: else
     fi
  :: else
  fi;
  for (i : 2 .. LAST_BLOCK) {
    if
    :: conflict(b, i) ->
       assert(!(one_history && has(certified, b) && has(certified, i)));
       assert(!(signs_once && has(signers[i], me) && count(received[me].at[i]) >= witnesses))
    :: else
    fi
  }
}

/* MemberSigner::permitted, SignGuard::permit, and the ledger's rule for blocks after a change. */
#define may_sign(held, b) (b != GENESIS && has(members(epoch_of(b)), me) \
  && (!epoch_of(b) || (change_in(b) & certified) || !change_is_certified_first) \
  && (has(history(b), held) || (length(b) > length(held) -> !guard_checks_descent : !guard_checks_height)))

/* cosign/observer.rs. Only signatures of members that can be rolled back matter. */
inline observe(member) {
  printf("%c sees that %c signed block %d\n", 'A' + me, 'A' + member, guard[member]);
  received[member].at[guard[member]] = received[member].at[guard[member]] | (witnesses -> only(me) : 0);
  seen[me].by[member] = length(guard[member]);
  if
  :: observations_are_written || has(certified, guard[member]) -> stored[me].by[member] = seen[me].by[member]
  :: else
  fi
}

inline enter(next) {
  mode[me] = next; answered = 0; counted = 0; reported = 0; knows_change = false
}

/* Members that cannot be rolled back would pass the check, so they skip it. */
inline restart() {
  for (i : 0 .. HONEST - 1) { seen[me].by[i] = stored[me].by[i] };
  enter((has(copied, me) && rollback_check -> Checking : Running))
}

/* The worst case for an old copy, a lost disk and a power loss alike. */
inline forget_observations() {
  for (i : 0 .. HONEST - 1) { stored[me].by[i] = (has(copied, i) && i != me -> 0 : stored[me].by[i]) };
  restart()
}

/* recovery/survey.rs. An answer from a later epoch counts only once the node has learnt that epoch. */
inline note_answer(member) {
  printf("%c answers %c\n", 'A' + member, 'A' + me);
  answered = answered | only(member);
  knows_change = knows_change || epoch_of(guard[member])
}

/* recovery/rollback.rs */
#define needed(epoch) ((count(members(epoch)) + 1) / 2 - !half_answer)
#define check_passes(epoch) (!silent(epoch) || count((counted | only(LIAR)) & others(epoch)) >= needed(epoch))
#define may_resume ((detect_only || !resume_needs_detect_only) \
  && (guard[me] != NOTHING || !resume_needs_guard) \
  && (2 * count(silent(knows_change)) < count(members(knows_change)) || !resume_needs_majority) \
  && (!is_copy || !operator_tells_truth))

/* recovery/lost_disk.rs. The leader has brought the node to block b. */
#define is_refused (policy_allows_return && !safe_without_me(knows_change))
#define may_return(b) (has(members(knows_change), me) && !is_refused \
  && count(silent(knows_change)) <= !all_answer \
  && (safe_without_me(change_in(b)) || !policy_allows_return || !recorded_policy_allows_return) \
  && (!(reported & ~history(b)) || !history_has_reports) \
  && (!epoch_of(b) || (change_in(b) & certified)) \
  && (!knows_change || (change_in(b) & certified) || !history_has_known_change))

inline finish_recovery(b) {
  printf("%c has recovered at block %d\n", 'A' + me, b);
  reach(recovery, true);
  reach(second_recovery, disks_lost > 1);
  reach(hidden_change, !knows_change && (changes & certified));
  guard[me] = (guard_is_restored -> b : NOTHING);
  /* A document that is made from now on is in no history that an honest member has signed. */
  confirming = ~certified;
  for (i : 2 .. LAST_BLOCK) {
    confirming = confirming & ~(signers[i] && document_is_new -> history(i) : 0)
  };
  enter(Running)
}

#define is_up (mode[me] == Running || mode[me] == Checking)
#define is_asking (mode[me] == Checking || mode[me] == Recovering)
#define has_forgotten(member) (mode[member] == Recovering || mode[member] == Stopped)
#define exists(member) has(old_members | new_members, member)
#define can_answer(member) (has(others(knows_change) & ~answered, member) && mode[member] != Lost)

/* One step for any value of `x` that meets the condition. */
#define for_any(when, x, from, to, condition, action) \
  atomic { when -> select(x : from .. to); d_step { if :: condition -> action :: else fi; x = 0 } }

active [HONEST] proctype node() provided (started && exists(me)) {
  byte block, peer;
  byte answered, counted;     /* who has answered, and who of them remembers what it saw */
  int reported;               /* the blocks in the answers */
  bool knows_change, is_copy;
  byte old_guard;             /* of an old node that still runs */

  do
  /* Ordinary work. */
  :: for_any(mode[me] == Running, block, 2, LAST_BLOCK, may_sign(guard[me], block),
       guard[me] = block; publish(block))
  :: for_any(copied && is_up, peer, 0, HONEST - 1,
       peer != me && has(copied, peer) && mode[peer] == Running && length(guard[peer]) > seen[me].by[peer],
       observe(peer))
  :: d_step { is_asking && (changes & certified) && !knows_change ->
       printf("%c learns of the change\n", 'A' + me); knows_change = true }

  /* Faults. */
  :: d_step { copied && is_up -> printf("%c restarts\n", 'A' + me); restart() }
  :: d_step { power_losses && is_up ->
       printf("%c loses power\n", 'A' + me);
       guard[me] = (guard_is_synced -> guard[me] : guard[me] / 2); forget_observations() }
  :: for_any(has(copied, me) && copies_made < copies && is_up, block, NOTHING, LAST_BLOCK,
       block <= GENESIS || has(signers[block], me),
       printf("%c starts from a folder with block %d\n", 'A' + me, block);
       copies_made++; is_copy = (block != NOTHING); guard[me] = block; forget_observations())
  :: d_step { has(lost, me) && disks_lost < losses && is_up ->
       printf("%c loses its disk\n", 'A' + me);
       old_guard = (old_node_is_off -> NOTHING : guard[me]);
       disks_lost++; guard[me] = NOTHING; forget_observations(); enter(Lost) }
  :: for_any(old_guard != NOTHING, block, 2, LAST_BLOCK, may_sign(old_guard, block),
       printf("the old node of "); old_guard = block; publish(block))

  /* The rollback check compares only heights. */
  :: for_any(mode[me] == Checking, peer, 0, HONEST - 1, can_answer(peer),
       note_answer(peer);
       if
       :: seen[peer].by[me] > length(guard[me]) -> reach(stop, true); enter(Stopped)
       :: else -> counted = counted | (has_forgotten(peer) && forgetful_do_not_count -> 0 : only(peer))
       fi)
  :: d_step { mode[me] == Checking && check_passes(knows_change) ->
       printf("%c passes the rollback check\n", 'A' + me); reach(start, true); enter(Running) }
  :: d_step { mode[me] == Checking && may_resume ->
       printf("%c is resumed\n", 'A' + me); reach(resume, silent(knows_change)); enter(Running) }

  /* Recovery. The operator checks the first condition, and the node the others. */
  :: d_step { mode[me] == Lost && (unconfirmed == NOBODY || unconfirmed == me || !receipt_between_recoveries) ->
       printf("%c begins to recover\n", 'A' + me); unconfirmed = me; confirming = 0; enter(Recovering);
       knows_change = receipt_epoch && backup_has_receipt }
  :: for_any(mode[me] == Recovering && (!is_refused || new_members), peer, 0, HONEST - 1,
       can_answer(peer) && mode[peer] == Running,
       note_answer(peer); reported = reported | history(guard[peer]))
  :: for_any(mode[me] == Recovering, block, GENESIS, LAST_BLOCK, may_return(block), finish_recovery(block))
  od
}

init {
  atomic {
    read_case();
    /* The leader records the offices' change in one branch, or in both. */
    if
    :: new_members -> changes = only(2); printf("block 2 records the change\n")
    :: new_members -> changes = only(2) | only(3); printf("blocks 2 and 3 record the change\n")
    :: else
    fi;
    started = true
  }
}
