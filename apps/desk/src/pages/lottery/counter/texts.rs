//! The texts of the counter.

use crate::ui::messages::messages;

messages! {
    counter() "柜台发放" "Counter";
    open_counter() "打开柜台" "Open the counter";
    being_redeemed() "领取" "Redemption";
    redeemable_until() "中签者可以凭领取码到柜台领取，直到" "Winners can redeem their prizes at a counter until";
    redeemed_so_far(number) "已领取 {number} 份。" "Redeemed so far: {number}.";
    scan_code() "领取码" "Redemption code";
    check_and_redeem() "核对并记为已领取" "Check and redeem it";
    hand_over(number) "可以发放：{number} 号" "Hand over the goods: number {number}";
    do_not_hand_over() "不要发放" "Do not hand over the goods";
    redeemed_before(number, shop) "{number} 号已经在{shop}领取过了：" "Number {number} was redeemed before, at {shop}:";
    first_counter_may_hold_it() "中签者说没有领到的，请其回到先扫码的柜台询问：那里可能还为其保留着。" "If the winner says that they got nothing, send them to the counter that scanned first: it may still hold the prize for them.";
    counter_number() "本柜台的编号" "The number of this counter";
    counter_number_as_text() "显示编号" "Show it as text";
    only_shops() "只有登记为销售点的单位能发放。本机没有这样的签名密钥，请看设置。" "Only an office that is registered as a point of sale can redeem prizes. This machine has no such signing key: see the settings.";
    scan_code_hint() "用扫描枪扫中签者手机上的领取码，或纸质凭证上的二维码。也可以粘贴后按回车。" "Scan the code on the winner's phone, or on the paper receipt. You can also paste it, and press Enter.";
    counter_number_hint() "中签者在凭证的查询页面打开“在柜台领取”，用手机扫这个码，就会显示领取码。" "Winners open \"At the counter\" on the page of their receipt, and scan this. Their phone then shows the redemption code.";
    not_a_redemption_code() "这不是领取码，也不是凭证。请中签者在凭证的查询页面打开“在柜台领取”，或出示纸质凭证，再扫一次。" "This is neither a redemption code nor a receipt. Ask the winner to open \"At the counter\" on the page of the receipt, or for the paper, and scan again.";
    code_has_expired() "领取码已过期，名额不受影响。请中签者在手机上重新出示，再扫一次。仍然不行的，请检查手机的时间。" "This code has expired, which does not affect the prize. Ask the winner to show a new one, and scan again. If that fails too, check the phone's clock.";
    do_not_hand_over_twice() "不要发放第二份" "Do not hand over the goods twice";
    was_told_before() "本柜台提示过可以发放。那一次没有发放的，才可以现在补发。时间：" "This counter said to hand them over. Do that now only if it was not done then, at";
    goods_are_handed_over() "已经发放" "They are handed over";
    handed_over_today() "最近 24 小时的发放" "Handed over in the last 24 hours";
    winner_number(number) "{number} 号" "Number {number}";

    // Scans without an answer, or with a late one.
    scan_of(number) "{number} 号，扫码时间：" "Number {number}, scanned at";
    waiting_for_ledger() "先不要发放：正在等待账本" "Do not hand over the goods yet: waiting for the ledger";
    late_answer_follows() "中签者不会因此失去名额。结果会连同编号显示在本页。" "The winner loses nothing by this. The answer appears on this page, with the winner's number.";
    answer_came_late(number) "{number} 号：已记入账本，还没有发放。请先确认本人在场，再点下面的按钮" "Number {number}: recorded, and not handed over yet. See that this winner is here, and use the button below";
    scan_is_not_taken() "不要发放：这次扫码没有记入账本" "Do not hand over the goods: this scan is not recorded";
    scan_was_lost() "没有别的扫码在等待账本时，请再扫一次；这位中签者也可以去别的柜台。" "Scan again when no other scan waits for the ledger; this winner can also go to another counter.";
    desk_has_not_answered() "不要发放：办事台没有回应这次扫码。下面没有列出这位中签者的，请在办事台运行时再扫一次。" "Do not hand over the goods: the last scan got no answer. If that winner is not listed below, scan again when the desk runs.";
    not_yet_hand_over() "先不要发放：结果不明" "Do not hand over the goods yet: the result is unknown";
    outcome_follows() "中签者不会因此失去名额。账本恢复后请再扫一次；如果这次已经记入账本，本页会自动显示。" "The winner loses nothing by this. Scan again when the ledger works. If this scan was recorded, this page says so by itself.";
    scans_to_settle() "柜台：有领取需要确认" "Counter: scans to settle";
    scan_is_open(number) "{number} 号：还不知道有没有记入账本。先不要发放；中签者在场的，请再扫一次。" "Number {number}: it is not known yet whether this was recorded. Hand nothing over yet; if the winner is here, scan again.";
    goods_are_owed(number) "{number} 号：已记入账本，还没有发放。只有本柜台可以发放。" "Number {number}: recorded, and not handed over yet. Only this counter can do that.";
    was_it_handed_over(number) "{number} 号发放过了吗？" "Were the goods for number {number} handed over?";
    outcome_at_counter_is_unknown() "本柜台的这次领取已记入账本，但办事台不知道有没有发放。" "This counter's scan is recorded, but the desk does not know what was done afterwards.";
    scanned_at() "扫码时间：" "Scanned at";
    winner_is_here(number) "{number} 号在场，现在发放" "Number {number} is here: hand over now";
    still_due_and_here(number) "还没有发放，{number} 号在场：现在发放" "Not yet handed over, and number {number} is here: hand over now";
    keep_for_winner() "还没有领到的中签者随时可以回来领取。在那之前，请保留这条记录。" "A winner who has got nothing can come back at any time. Leave this entry here until then.";
    was_handed_over(number) "{number} 号已经发放过了" "The goods for number {number} were handed over";
    winner_has_the_goods(number) "我确认 {number} 号已经领到。" "I confirm that number {number} has got the goods.";
    give_up_prize(number) "永久放弃 {number} 号的发放" "Give up the prize of number {number} for ever";
    winner_loses_prize(number) "我确认 {number} 号将永远领不到。" "I confirm that number {number} loses the prize for ever.";
    removing_scan_is_final() "删除后不能恢复：账本上已经记为领取，任何柜台都不能再为这个号发放。" "Removing this entry is final: the ledger counts the prize as redeemed, so no counter can hand it over afterwards.";
    remove_scan() "永久删除这条记录" "Remove this entry for ever";
    scan_is_kept() "这条记录没有删除。删除后不能恢复；确实要删除的，请先勾选确认。" "The entry was not removed. Removing it is final: if you mean to, tick the confirmation first.";
    answer_question_below() "先不要发放：请先回答下面的问题" "Do not hand over the goods yet: answer the question below first";

    // Paper receipts.
    how_to_redeem() "领取方式" "How winners redeem";
    no_counter() "不在柜台领取。" "Not at a counter.";
    lacks_counter() "规则没有领取期限，所以中签者不能在药店等柜台凭码领取。需要柜台的，请在第 2 步填写领取期限；开设之后不能再改。" "The rules have no time to redeem prizes, so no counter, such as a pharmacy's, can serve the winners. If they need one, enter that time in step 2. It cannot be added later.";
    phone_or_paper() "凭手机上的领取码；或凭纸质凭证和本人证件，不用手机。申请人自备密钥的，以及删除领取密钥之后补发的凭证，不能凭纸领取。" "With a code on their phone or, without a phone, with the paper receipt and their ID. The paper redeems nothing if the applicant brought an own key, or if it was printed after the holder keys were deleted.";
    paper_of(number) "{number} 号的纸质凭证：请核对证件" "Paper receipt of number {number}: check the ID";
    enter_identity(rule) "先看证件上的照片是不是本人，再照证件输入：{rule}" "See that the photograph on the ID is of this person, and enter what it says: {rule}";
    not_this_identity() "证件与凭证上的申请人不符。输错了的，请再输入一次。" "The ID is not that of the applicant on the receipt. If you mistyped it, enter it again.";
}
