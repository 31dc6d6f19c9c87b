<?xml version="1.0" encoding="utf-8"?>
<coverage version="1">
<file path="plans/starter/systems/register.py">
<lineToCover lineNumber="8" covered="true" />
<lineToCover lineNumber="9" covered="true" />
<lineToCover lineNumber="10" covered="true" />
<lineToCover lineNumber="11" covered="true" />
<lineToCover lineNumber="14" covered="true" />
<lineToCover lineNumber="15" covered="true" />
<lineToCover lineNumber="16" covered="true" />
<lineToCover lineNumber="17" covered="true" />
<lineToCover lineNumber="18" covered="true" />
<lineToCover lineNumber="19" covered="true" />
<lineToCover lineNumber="20" covered="true" />
<lineToCover lineNumber="21" covered="true" />
<lineToCover lineNumber="23" covered="true" />
<lineToCover lineNumber="24" covered="true" />
<lineToCover lineNumber="25" covered="true" />
<lineToCover lineNumber="26" covered="true" />
<lineToCover lineNumber="28" covered="true" />
<lineToCover lineNumber="29" covered="true" />
<lineToCover lineNumber="30" covered="true" />
<lineToCover lineNumber="31" covered="true" branchesToCover="2" coveredBranches="1" />
<lineToCover lineNumber="32" covered="false" />
<lineToCover lineNumber="33" covered="true" />
<lineToCover lineNumber="34" covered="true" />
<lineToCover lineNumber="35" covered="true" />
<lineToCover lineNumber="36" covered="true" />
<lineToCover lineNumber="37" covered="true" />
<lineToCover lineNumber="38" covered="true" />
<lineToCover lineNumber="40" covered="true" />
<lineToCover lineNumber="41" covered="true" branchesToCover="2" coveredBranches="2" />
<lineToCover lineNumber="42" covered="true" />
<lineToCover lineNumber="43" covered="true" />
<lineToCover lineNumber="44" covered="true" branchesToCover="2" coveredBranches="2" />
<lineToCover lineNumber="45" covered="true" />
<lineToCover lineNumber="46" covered="true" branchesToCover="2" coveredBranches="1" />
<lineToCover lineNumber="47" covered="true" />
<lineToCover lineNumber="48" covered="true" />
<lineToCover lineNumber="49" covered="false" />
<lineToCover lineNumber="51" covered="true" />
<lineToCover lineNumber="53" covered="true" />
<lineToCover lineNumber="54" covered="true" branchesToCover="2" coveredBranches="1" />
<lineToCover lineNumber="55" covered="true" />
<lineToCover lineNumber="56" covered="true" />
<lineToCover lineNumber="57" covered="true" />
<lineToCover lineNumber="58" covered="true" />
<lineToCover lineNumber="59" covered="true" />
<lineToCover lineNumber="64" covered="true" />
<lineToCover lineNumber="65" covered="true" />
<lineToCover lineNumber="66" covered="true" />
<lineToCover lineNumber="68" covered="true" />
<lineToCover lineNumber="71" covered="true" />
<lineToCover lineNumber="72" covered="true" branchesToCover="2" coveredBranches="2" />
<lineToCover lineNumber="73" covered="true" branchesToCover="2" coveredBranches="2" />
<lineToCover lineNumber="74" covered="true" />
<lineToCover lineNumber="75" covered="true" />
<lineToCover lineNumber="78" covered="true" />
<lineToCover lineNumber="80" covered="true" />
<lineToCover lineNumber="81" covered="true" />
<lineToCover lineNumber="82" covered="true" />
</file>
</coverage>
