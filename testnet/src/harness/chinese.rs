//! The Chinese names of a testnet's institutions, regions and reasons, for rehearsals in Chinese offices.

const NAMES: [(&str, &str); 18] = [
    ("A Cairn testnet on one machine", "单机演练账本"),
    ("Lakeside Notary Office", "湖滨公证处"),
    ("Department of Commerce", "市商务局"),
    ("Institute of Information Security", "信息安全研究所"),
    ("Department of Civil Affairs", "市民政局"),
    ("Institute of Metrology", "计量研究院"),
    ("Department of Transport", "市交通运输局"),
    ("Riverside Notary Office", "江畔公证处"),
    ("Citizen Service Centre", "市民服务中心"),
    ("Harbour Street Pharmacy", "港口街药店"),
    ("Epidemic Control Office", "湖滨区疫情防控办"),
    ("Centre for Public Health", "疾病预防控制中心"),
    ("Harbour Street Test Station", "港口街检测点"),
    ("Riverside Epidemic Control Office", "江畔区疫情防控办"),
    ("lakeside", "湖滨区"),
    ("riverside", "江畔区"),
    ("close contact", "密切接触者"),
    ("confirmed case", "确诊病例"),
];

/// The Chinese name for an English one, or the English one if the table lacks it.
pub fn name(english: &'static str) -> &'static str {
    let found = NAMES.into_iter().find(|(name, _)| *name == english);
    found.map_or(english, |(_, chinese)| chinese)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::harness::institutions;

    #[test]
    fn every_member_has_a_chinese_name() {
        for member in institutions::of(7) {
            assert!(!name(member.name).is_ascii(), "{}", member.name);
        }
    }
}
