//! The texts of reviews.

use crate::ui::messages::messages;

messages! {
    check_your_answers() "签名前请核对" "Check your answers";
    nothing_is_signed_yet(name) "现在还没有签名。确认后，以{name}的名义签名。" "Nothing is signed yet. If you confirm, you sign as {name}.";
    confirm_and_sign() "确认并签名" "Confirm and sign";
    change_answers() "返回修改" "Go back and change them";
    what_changes() "会发生什么" "What changes";
    can_it_be_undone() "能否撤销" "Can it be undone?";
    who_can_read() "谁能看到" "Who can read it";
    signatures_are_usable_until() "这份草稿上的签名，撤回之后也一样，可以使用到：" "The signatures on this draft remain usable, even if it is withdrawn, until";
    signature_will_be_usable_until() "如果还要其他单位签名，您的签名（撤回之后也一样）大约可以使用到：" "If other offices have to sign too, your signature remains usable, even after a withdrawal, until about";
    withdrawal_leaves_signatures() "草稿撤回后，服务器不再受理，但已有的签名不会因此失效。不诚实的成员单位仍可能使用这些签名，直到：" "Nodes refuse a withdrawn draft, but a withdrawal cancels no signature. A dishonest member could still use the signatures until";

    // Whether it can be undone.
    cannot_be_undone() "记入账本后不能撤销。" "Once it is recorded, it cannot be undone.";
    undone_by_correction() "之后只能由公证处起草更正；没有公示期的摇号不能更正。" "Only a correction by the notary can change it, and only if the lottery has a notice period.";
    removal_is_final() "移除的编号不能恢复。重新登记的人得到新编号。" "A removed number does not come back. Whoever is registered again gets a new one.";
    undone_by_void() "不能撤销，只能由成员机构作废这一次摇号。" "It cannot be undone, unless the members void this attempt.";
    undone_by_ruling() "不能撤回，只能由两家单位驳回。" "It cannot be withdrawn. Two offices can dismiss it.";
    undone_by_replacement() "两家单位都签名后即生效，此前起草的单位可以撤回。之后更换房源须两家单位签名，并且通常要先经过申辩期。" "It counts once both offices have signed; until then, the one that drafted it can withdraw it. Later, replacing a flat needs two offices, and usually a hearing.";
    undone_by_late_choice() "记录不能删除，但之后仍可补选。" "The record stays, but a later choice is still possible.";
    undone_by_order() "不能撤销。健康码的状态可以用新的赋码决定改变。" "It cannot be undone. A new order can change the status of the codes.";
    undone_by_entry() "这条记录不能删除。要改回来，须再签一条新的记录。" "This entry stays. Changing it back needs a new entry, with its own signatures.";

    // What steps of one click do.
    effect_of_registration() "名单上的人各得到一个编号，已经登记的人编号不变。账本上没有姓名和证件号。" "Everybody on the list gets a number, or keeps theirs. The ledger gets no names or identities.";
    effect_of_digits() "这些数字参与决定结果。各单位随即开始确认开摇，名单不能再更正。" "These digits help to decide the result. Contributions begin, and the list can no longer be corrected.";
    effect_of_contribution() "本单位提供一部分随机数，它参与决定结果。" "Your office adds its part of the random number, which helps to decide the result.";
    effect_of_round() "这一期随机数记入账本，结果随之确定。" "The beacon's round is recorded, and that fixes the result.";
    effect_of_results() "中签编号记入账本，任何人都能看到。" "The winning numbers are recorded, and anybody can read them.";
    effect_of_certificate() "结果生效：中签者可以选房或领取，这一次摇号不能再作废。" "The result counts: winners can choose or redeem, and this attempt can no longer be voided.";
    effect_of_promotion() "点击后立即生效：候补的人得到名额，原来的人不能再要回。" "It takes effect at once: those who wait get the prizes, and their former holders cannot get them back.";
    effect_of_choice() "点击即签名，第二家单位签名后生效。" "A click signs it. It counts once the second office has signed.";
    effect_of_redemption() "有效的领取码立即记为已领取，每个名额只能领一次。" "A valid code is recorded as redeemed at once. Each prize is redeemed only once.";
    effect_of_going_on() "点“继续”即签名，办理剩下的部分。已批准的赋码决定随即改变健康码。" "\"Go on\" signs what is left to do. An approved order then changes its codes.";

    // Lotteries.
    with_name(number, name) "{number}（{name}）" "{number} ({name})";
    gets_unit(who, unit) "{who}得到 {unit}，别人不能再选这一套。" "{who} gets {unit}, which nobody else can choose then.";
    is_passed_over(who) "{who}记为未到场。名额保留，之后可以补选。" "{who} is recorded as absent, keeps the prize, and can choose later.";
    loses_place(who) "{who}永久失去名额。有候补的，由候补递补。" "{who} loses the prize for good. It goes to the waiting list, if there is one.";
    see_renunciation() "书面放弃不能撤销。请亲眼看到本人签字的放弃书，再签名。" "A renunciation cannot be undone. Sign only if you have seen the paper that the winner signed.";
    paper_was_used(number) "这份文件已经用于 {number} 号。请确认没有选错文件。" "This document was already used for number {number}. Make sure that it is the right file.";
    void_is_drafted() "有一份作废草稿还在等签名。确认结果后，它就不能再记入账本。" "A draft of a void still waits for signatures. It cannot be recorded after the certificate.";
    rows_are_not_compared() "您还没有把名单与账本逐行核对。不核对，就不知道锁定的是不是登记单位的名单。" "You have not compared the list with the ledger. Without that, you do not know whether this locks the registrar's list.";
    signed_renunciation() "本人签字的放弃书" "The signed renunciation";
    objects_to(who) "记录针对{who}的异议" "Record an objection against {who}";
    objection_needs_ruling() "当事人可以申辩。作出处理决定之前，公证处不能确认结果。" "Those concerned can answer. Until there is a ruling, the result cannot be certified.";
    certifies(winners) "确认结果：中签者 {winners}" "Certify the result, with {winners} as winners";
    result_is_published(winners) "结果已经公布：中签者 {winners}。作废后他们全部失去名额。这是在知道结果之后重摇，每位申请人都会看到。" "The result is published, with {winners} as winners. They all lose their prizes. This repeats a draw whose result is known, and every applicant will read that.";
    result_is_known() "这一次的结果已经可以算出，可能已经有人知道。作废就是放弃一个已知的结果，每位申请人都会看到。" "The result of this attempt can be computed, and somebody may know it. This void discards a known result, and every applicant will read that.";
    attempt_ends() "这一次摇号无效，它的结果不算数。" "This attempt does not count, and neither does its result.";
    lottery_opens() "摇号开设，登记单位可以开始登记。" "The lottery is opened, and the registrar can begin.";
    lacks_notice_period() "没有公示期：名单一旦锁定，发现错误也不能更正。" "There is no notice period: once the list is locked, no mistake in it can be corrected.";
    lacks_waiting_list() "没有候补名额：有人放弃或被取消资格时，房源无人递补。" "There is no waiting list: if a winner renounces or is disqualified, nobody can move up.";

    // Registers.
    writes_to_register(author, number) "写入{author}的登记簿（{number} 项）" "Write to the register of {author} (names: {number})";
    write_number(number) "第 {number} 项" "Write {number}";
    name_in_register() "名称" "Name";
    version_of_value() "版本" "Version";
    new_value() "内容" "Value";
    replaces_value() "取代" "Replaces";
    public_for_ever() "永久公开" "Public for ever";
    value_is_restricted() "不公开" "Restricted";
    value_is_binary() "这不是文字，以十六进制显示：" "This is not text, and is shown in hex:";
    bytes_not_shown(number) "后面还有 {number} 字节没有显示。" "{number} more bytes are not shown.";
    name_is_new() "无：这是新名称。" "Nothing: the name is new.";
    replaced_version(number) "第 {number} 版：" "Version {number}:";
    replaced_is_restricted(number) "第 {number} 版。它不公开，这里不显示。" "Version {number}, which is restricted and is not shown here.";
    replaced_needs_key() "这份草稿会取代不公开的内容。查看这些内容要用您的密钥，但不签任何记录。" "This draft replaces restricted values. Reading them needs your key, but signs no entry.";
    show_replaced() "显示被取代的内容" "Show the replaced values";
    replaced_were_not_read() "服务器没有给出被取代的不公开内容。请稍后再看，或联系运维人员。" "No node has shown the restricted values that this draft replaces. Try again later, or ask your operator.";
    replaced_is_erased(number) "第 {number} 版。它已被清除。" "Version {number}, which was erased.";
    replaced_is_unknown() "不知道：没有服务器证明这个名称的最新版本。" "Unknown: no node has proven the latest version.";
    write_is_recorded() "这一项已经记入账本，是最新版本。" "This write is recorded already, and is the latest version.";
    write_conflicts(expected, latest) "冲突：草稿以第 {expected} 版为准，而最新的是第 {latest} 版。" "Conflict: the draft expects version {expected}, but the latest version is {latest}.";
    deletion_of_name() "撤销" "Deletion";
    name_is_deleted() "这一项撤销这个名称。" "This write deletes the name.";
    deletion_reason() "理由：" "Reason:";
    no_deletion_reason() "没有写明理由。" "No reason is given.";
    nothing_to_delete() "冲突：这个名称没有可以撤销的内容。" "Conflict: the name has no value to delete.";
    replaced_is_deletion(number) "第 {number} 版，它撤销了这个名称。这一项使名称重新有内容。" "Version {number}, which deleted the name. This write brings the name back.";
    condition_number(number) "前提条件 {number}" "Condition {number}";
    hash_of_name() "名称的校验码" "Hash of the name";
    condition_requires() "要求" "Requires";
    requires_version(number) "最新的是第 {number} 版。" "The latest version is {number}.";
    requires_no_version() "这个名称从未登记过。" "The name was never written.";
    condition_now() "现状" "Now";
    condition_holds() "条件成立。" "The condition holds.";
    condition_holds_as_deleted() "条件成立。这一版撤销了这个名称。" "The condition holds. That version deleted the name.";
    condition_fails(latest) "冲突：最新的是第 {latest} 版。" "Conflict: the latest version is {latest}.";
    condition_lacks_name() "冲突：这个名称从未登记过。" "Conflict: the name was never written.";
    effect_of_deletions(number, total) "{total} 项中有 {number} 项撤销名称。被撤销的名称不再有内容，以前的版本留在历史中。" "Deleted names: {number} of {total}. A deleted name has no value any more, and its earlier versions stay in the history.";
    deletions_are_atomic() "要么全部生效，要么都不生效。" "All deletions take effect, or none.";
    deletions_are_public() "任何人都能看到哪一项是撤销。撤销的理由与名称一样公开或不公开。" "Everybody sees which writes are deletions. A reason is public exactly if its name is.";
    effect_of_writes() "每项内容成为该名称的最新版本。要么全部生效，要么都不生效。" "Each value becomes the latest version of its name. All writes take effect, or none.";
    undone_by_later_version() "不能撤销。以后可以用新的版本取代，但这个版本留在历史中。" "It cannot be undone. A later version can replace a value, but this version stays in the history.";
    writes_are_public(number, total) "{total} 项中有 {number} 项的名称和内容永久公开，永远不能清除。" "Public for ever, with name and value: {number} of {total}. They can never be erased.";
    writes_are_restricted() "不公开的名称和内容，只有登记它的单位、批准单位、审计人员和服务器的运维人员能看到。任何人都能看到版本号，也能验证自己猜的名称对不对。" "Only the author, its approver, auditors and operators can read restricted names and values. Everybody sees their versions, and can test a guess of a name.";
    approver_is_final() "这条记录不能删除，批准单位也永远不能更换。" "This entry stays, and the approver can never be changed.";

    // Health codes.
    corrects_to(number, status) "更正赋码决定：把 {number} 个健康码改为：{status}" "Correct an order, and set {number} health codes to: {status}";
    why_corrected() "更正的原因" "Why it is corrected";
    no_granted_appeal() "账本上没有针对它的申诉成立" "no appeal against it was granted on the ledger";
    appeal_is_not_named(numbers) "草稿没有写明是哪一项申诉。针对原决定已成立的申诉：{numbers}" "The draft does not say which appeal it follows. Granted appeals against that order: {numbers}";
    reason_of_corrected() "理由（沿用原决定）" "Reason, as in the corrected order";
    appeal_named(number) "申诉 {number}" "Appeal {number}";
    form_of_region_rule() "授权单位填写的表格：地区规则" "The form for the granters: a region's rule";
}
