//! Shows a number with placeholders for digits, such as `#,##0.00` or `0"-"0000`.
//!
//! `ssfmt` is not used for these: it rounds binary fractions, so that 1.005 becomes 1.00, and it takes a
//! quoted slash for a fraction.

use super::code::Piece;
use super::is_rounded;

/// Significant digits that spreadsheet programs keep.
const KEPT: i32 = 15;
/// Maximum number of decimals. With more, the digits of a number might not fit into 128 bits.
const MAX_DECIMALS: usize = 20;

#[derive(Debug)]
pub(super) struct Digits {
    /// Placeholders and literal text before the decimal point, and behind it.
    whole: Vec<Piece>,
    fraction: Option<Vec<Piece>>,
    is_grouped: bool,
    is_percent: bool,
}

fn is_digit(piece: &Piece) -> bool {
    matches!(piece, Piece::Digit(_))
}

fn count(pieces: &[Piece]) -> usize {
    pieces.iter().filter(|piece| is_digit(piece)).count()
}

impl Digits {
    /// None for fractions, exponents, and commas that scale a number.
    pub(crate) fn new(pieces: Vec<Piece>) -> Option<Digits> {
        let mut digits = Digits {
            whole: Vec::new(),
            fraction: None,
            is_grouped: false,
            is_percent: false,
        };
        let mut pieces = pieces.into_iter().peekable();
        while let Some(piece) = pieces.next() {
            let is_in_whole =
                digits.fraction.is_none() && digits.whole.last().is_some_and(is_digit);
            let current = digits.fraction.as_mut().unwrap_or(&mut digits.whole);
            match piece {
                Piece::Digit(_) | Piece::Literal(_) => current.push(piece),
                Piece::Sign('%') if !digits.is_percent => {
                    current.push(Piece::Literal("%".to_owned()));
                    digits.is_percent = true;
                }
                _ if !is_in_whole || !pieces.peek().is_some_and(is_digit) => return None,
                Piece::Sign(',') => digits.is_grouped = true,
                Piece::Sign('.') => digits.fraction = Some(Vec::new()),
                _ => return None,
            }
        }
        // Programs differ in where commas go among literal text and blanks.
        let runs = digits
            .whole
            .split(|it| !is_digit(it))
            .filter(|it| !it.is_empty());
        let is_one_run = runs.count() == 1 && !digits.whole.contains(&Piece::Digit('?'));
        let is_known = count(&digits.whole) > 0 && digits.decimals() <= MAX_DECIMALS;
        (is_known && (is_one_run || !digits.is_grouped)).then_some(digits)
    }

    fn decimals(&self) -> usize {
        self.fraction.as_deref().map_or(0, count)
    }

    /// The text for a number that is not negative, and whether it was rounded to zero.
    pub(crate) fn show(&self, number: f64) -> Option<(String, bool)> {
        let decimals = self.decimals();
        let scaled = scaled(number, decimals as i32 + 2 * i32::from(self.is_percent))?;
        let all = format!("{scaled:0decimals$}");
        let (whole, fraction) = all.split_at(all.len() - decimals);
        let mut shown = self.whole(whole.trim_start_matches('0'));
        if let Some(pieces) = &self.fraction {
            let mut digits = fraction.trim_end_matches('0').chars();
            // Excel shows a decimal point without digits behind it, and LibreOffice does not.
            if digits.as_str().is_empty() && pieces.first() != Some(&Piece::Digit('0')) {
                return None;
            }
            shown.push('.');
            for piece in pieces {
                match piece {
                    Piece::Digit(kind) => shown.extend(digits.next().or(padding(*kind))),
                    Piece::Literal(text) => shown.push_str(text),
                    _ => {}
                }
            }
        }
        Some((shown, scaled == 0))
    }

    /// Fills the placeholders from the right. The first one takes all digits that are left.
    fn whole(&self, digits: &str) -> String {
        let (mut digits, mut left) = (digits.chars().rev(), count(&self.whole));
        let (mut reversed, mut written) = (Vec::new(), 0);
        for piece in self.whole.iter().rev() {
            match piece {
                Piece::Digit(kind) => {
                    left -= 1;
                    let own = digits.next().or(padding(*kind));
                    let more = digits.by_ref().take(if left == 0 { usize::MAX } else { 0 });
                    for digit in own.into_iter().chain(more) {
                        if self.is_grouped && written > 0 && written % 3 == 0 {
                            reversed.push(',');
                        }
                        reversed.push(digit);
                        written += 1;
                    }
                }
                Piece::Literal(text) => reversed.extend(text.chars().rev()),
                _ => {}
            }
        }
        reversed.into_iter().rev().collect()
    }
}

/// What a placeholder shows if there is no digit for it.
fn padding(kind: char) -> Option<char> {
    match kind {
        '0' => Some('0'),
        '?' => Some(' '),
        _ => None,
    }
}

/// The number times 10 to the power of `places`, rounded half up from the decimal digits that are kept.
fn scaled(number: f64, places: i32) -> Option<u128> {
    if is_rounded(number) {
        return None;
    }
    // Most numbers are whole, and printing a float takes long.
    if number.fract() == 0.0 {
        return (number as u128).checked_mul(10_u128.checked_pow(places.unsigned_abs())?);
    }
    let kept = format!("{number:.14e}").replace('.', "");
    let (digits, exponent) = kept.split_once('e')?;
    let (digits, exponent): (u128, i32) = (digits.parse().ok()?, exponent.parse().ok()?);
    let shift = exponent + 1 - KEPT + places;
    match 10_u128.checked_pow(shift.unsigned_abs()) {
        Some(factor) if shift >= 0 => digits.checked_mul(factor),
        Some(divisor) => Some((digits + divisor / 2) / divisor),
        None => (shift < 0).then_some(0),
    }
}
